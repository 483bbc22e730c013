namespace Shop;

/// <summary>The cart of a visitor, in an ordinary session. Nothing here knows that each request may reach another instance.</summary>
internal static class Cart
{
    public static void MapCart(this IEndpointRouteBuilder app)
    {
        RouteGroupBuilder cart = app.MapGroup("/cart").RequireAuthorization().AddEndpointFilter(async (invocation, next) =>
        {
            await invocation.HttpContext.Session.LoadAsync();
            return await next(invocation);
        });
        cart.MapGet("", (HttpContext context) => Content(context.Session));
        cart.MapPut("{product:maxlength(40)}/{count:range(1,999)}", (HttpContext context, string product, int count) =>
        {
            context.Session.SetInt32(product, count);
            return Content(context.Session);
        });
        cart.MapDelete("", (HttpContext context) =>
        {
            context.Session.Clear();
            return Content(context.Session);
        });
    }

    private static Dictionary<string, int?> Content(ISession session) => session.Keys.Order().ToDictionary(product => product, session.GetInt32);
}
