namespace Gossip.CompatibilityTests.MixedCluster;

/// <summary>Two processes of different versions. The first one acts, and the second one has to notice.</summary>
[Category("Long")]
[RequiresPeer("git")]
[TestFixtureSource(typeof(ReleaseCases), nameof(ReleaseCases.Pairs))]
[TestFixtureSource(typeof(ReleaseCases), nameof(ReleaseCases.MessagePackPairs))]
internal sealed class MixedPairTests(Code firstCode, Code secondCode)
{
    private InstanceCluster _cluster = null!;
    private RunningInstance _first = null!;
    private RunningInstance _second = null!;

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        _cluster = new InstanceCluster();
        await InstanceProgram.BuildAsync(firstCode, secondCode);
        _first = await _cluster.StartAsync("first", firstCode, []);
        _second = await _cluster.StartAsync("second", secondCode, [_first]);
    }

    [TearDown]
    public void ExplainFailure() => _cluster.ExplainFailure();

    [OneTimeTearDown]
    public async Task StopAsync() => await _cluster.DisposeAsync();

    [TestCase(1_000, 10)]
    [TestCase(3, 1_000_000)]
    public async Task Messages_of_a_topic_arrive_once_and_in_order(int count, int length)
    {
        string topic = $"größe-{length}";
        await _second.PostAsync($"/topics/{topic}/subscribe");

        await _first.PostAsync($"/topics/{topic}/publish?count={count}&length={length}");

        string[] expected = [.. Enumerable.Range(0, count).Select(number => $"{topic} first {number} {length}")];
        await _second.UntilAsync<string[]>("/received", received => received.Contains(expected[^1]), "gets the last message");
        Assert.That((await _second.GetAsync<string[]>("/received")).Where(line => line.StartsWith($"{topic} ", StringComparison.Ordinal)), Is.EqualTo(expected));
    }

    [Test]
    public async Task A_request_is_answered() =>
        Assert.That(await _first.PostAsync<string[]>("/ask/second?product=Käse"), Is.EqualTo(["Käse from second for first", "2.50"]));

    [Test]
    public async Task A_request_to_all_is_answered_by_both() =>
        Assert.That(await _first.PostAsync<string[]>("/ask?product=tea"), Is.EquivalentTo(["tea from first for first", "tea from second for first"]));

    [TestCase("/ask/second?product=failure", "Failed")]
    [TestCase("/ask/second/unanswered", "NotSupported")]
    public async Task A_request_that_fails_says_why(string path, string reason) =>
        Assert.That(await _first.PostAsync<string[]>(path), Is.EqualTo([reason]));

    [Test]
    public async Task A_map_entry_is_set_overwritten_and_removed()
    {
        await _first.PostAsync("/map/set?key=緑茶&amount=1");
        await _second.UntilAsync<Dictionary<string, decimal>>("/map", map => map.GetValueOrDefault("緑茶") == 1, "gets the entry");

        await _second.PostAsync("/map/set?key=緑茶&amount=2");
        await _first.UntilAsync<Dictionary<string, decimal>>("/map", map => map.GetValueOrDefault("緑茶") == 2, "gets the later value");

        Assert.That(await _first.PostAsync<bool>("/map/remove?key=緑茶"), Is.True);
        await _second.UntilAsync<Dictionary<string, decimal>>("/map", map => !map.ContainsKey("緑茶"), "removes the entry");
    }

    [Test]
    public async Task Shards_are_shared_and_both_agree_on_their_holders()
    {
        await Eventually.Async(async () =>
        {
            int[] ofFirst = await _first.GetAsync<int[]>("/shards/held");
            int[] ofSecond = await _second.GetAsync<int[]>("/shards/held");
            string[] holders = [.. Enumerable.Range(0, 16).Select(shard => ofFirst.Contains(shard) ? "first" : "second")];
            return ofFirst.Length > 0 && ofSecond.Length > 0 && ofFirst.Concat(ofSecond).Order().SequenceEqual(Enumerable.Range(0, 16))
                && (await _first.GetAsync<string[]>("/shards/holders")).SequenceEqual(holders)
                && (await _second.GetAsync<string[]>("/shards/holders")).SequenceEqual(holders);
        }, Patience.Limit, "each shard has one holder, which both know");

        foreach (string path in Enumerable.Range(0, 20).Select(number => $"/shards/of?key=Größe {number}"))
        {
            Assert.That(await _second.GetAsync<int>(path), Is.EqualTo(await _first.GetAsync<int>(path)), path);
        }
    }

    [Test]
    public async Task SignalR_messages_reach_exactly_their_clients_on_the_other_server()
    {
        await using ChatClient ada = await ChatClient.ConnectAsync(_second, "ada");
        await using ChatClient bob = await ChatClient.ConnectAsync(_second, "bob");
        await _first.UntilAsync<string[]>("/online", users => users.Contains("ada on second") && users.Contains("bob on second"), "knows both users");

        await _first.PostAsync($"/groups/garden/add?client={ada.Id}");
        await _first.PostAsync("/send/group?to=garden&text=group");
        await ada.HeardUntilAsync("group");
        await _first.PostAsync($"/groups/garden/remove?client={ada.Id}");
        await _first.PostAsync("/send/group?to=garden&text=empty group");
        await _first.PostAsync($"/send/client?to={bob.Id}&text=client");
        await _first.PostAsync("/send/user?to=ada&text=user");
        await _first.PostAsync($"/send/except?to={ada.Id}&text=except");
        await _first.PostAsync("/send/all?text=all");

        Assert.That(await ada.HeardUntilAsync("all"), Is.EqualTo(["group", "user", "all"]));
        Assert.That(await bob.HeardUntilAsync("all"), Is.EqualTo(["client", "except", "all"]));
    }

    [Test]
    public async Task A_SignalR_client_returns_a_result_to_the_other_server()
    {
        await using ChatClient client = await ChatClient.ConnectAsync(_second, "cleo");
        await _first.UntilAsync<string[]>("/online", users => users.Contains("cleo on second"), "knows the user");

        Assert.That(await _first.PostAsync<int>($"/double?client={client.Id}&number=21"), Is.EqualTo(42));
    }

    [Test]
    public async Task Presence_follows_a_user_on_both_servers()
    {
        await using ChatClient stays = await ChatClient.ConnectAsync(_second, "zoë");
        await using (await ChatClient.ConnectAsync(_first, "zoë"))
        {
            await _second.UntilAsync<string[]>("/online", users => users.Contains("zoë on first, second"), "sees the user on both");
        }

        await _second.UntilAsync<string[]>("/online", users => users.Contains("zoë on second"), "sees the user on itself only");
    }

    [TestCase("hybrid", "remove")]
    [TestCase("hybrid", "remove-tag")]
    [TestCase("fusion", "remove")]
    [TestCase("fusion", "remove-tag")]
    [TestCase("fusion", "set")]
    public async Task A_change_of_a_cache_drops_that_entry_and_no_other(string cache, string change)
    {
        (string changed, string other) = ($"/{cache}/größe-{change}", $"/{cache}/other-{change}");
        await _second.GetAsync<int>($"{other}?load=1");
        await _second.GetAsync<int>($"{changed}?load=1");
        Assert.That(await _second.GetAsync<int>($"{changed}?load=2"), Is.EqualTo(1), "the entry is cached");

        await _first.PostAsync($"{changed}/{change}");

        await _second.UntilAsync<int>($"{changed}?load=2", value => value == 2, "loads the entry again");
        Assert.That(await _second.GetAsync<int>($"{other}?load=2"), Is.EqualTo(1));
    }

    [Test]
    public async Task A_new_data_protection_key_and_its_revocation_arrive()
    {
        Guid key = await _first.PostAsync<Guid>("/keys/create");
        await _second.UntilAsync<Dictionary<Guid, bool>>("/keys", keys => keys.TryGetValue(key, out bool isRevoked) && !isRevoked, "gets the key");

        await _first.PostAsync($"/keys/{key}/revoke");
        await _second.UntilAsync<Dictionary<Guid, bool>>("/keys", keys => keys[key], "gets the revocation");
    }

    [Test]
    public async Task The_key_of_the_cluster_is_rotated()
    {
        Assert.That(await _first.PostAsync<bool>("/rotate"), Is.True);

        Assert.That(await _second.PostAsync<string[]>("/ask/first?product=tea"), Does.Contain("tea from first for second"));
    }
}
