using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.AspNetCore.Forwarding;

/// <summary>The limits of a body that an endpoint can change with HTTP/1.1, but not with HTTP/2: its rate, and the size of an extended CONNECT.</summary>
internal sealed class MultiplexedLimits(IFeatureCollection features) : IHttpMinRequestBodyDataRateFeature, IHttpMaxRequestBodySizeFeature
{
    private const string OnlyOff = "With this version of HTTP, the minimum rate of a request's body can only be set to null.";

    private readonly IHttpMinRequestBodyDataRateFeature _rate = features.GetRequiredFeature<IHttpMinRequestBodyDataRateFeature>();
    private readonly long? _size = features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize;

    public MinDataRate? MinDataRate
    {
        get => throw new NotSupportedException(OnlyOff);
        set => _rate.MinDataRate = value is null ? null : throw new NotSupportedException(OnlyOff);
    }

    public bool IsReadOnly => true;

    public long? MaxRequestBodySize
    {
        get => _size;
        set => throw new InvalidOperationException("The limit of an extended CONNECT cannot be changed.");
    }
}
