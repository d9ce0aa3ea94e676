using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Tests.Hosting;

namespace ActorBroker.Tests.Requests;

/// <summary>Subscriptions to clients' metrics and what clients push (KIP-714), request by request.</summary>
public sealed class ClientMetricsRequestTests : IAsyncLifetime
{
    private const sbyte ClientMetrics = 16;
    private const sbyte Group = 32;
    private const int MaxBytes = 5_000;

    private static readonly byte[] Metrics = [.. Enumerable.Range(0, 1_000).Select(static i => (byte)(i % 7))];

    private static readonly byte[] Noise = [.. Enumerable.Repeat((byte)0xff, 100)];

    private readonly ReceivedMetrics received = new();
    private readonly RunningNode node;

    public ClientMetricsRequestTests() => node = new RunningNode { Environment = new() { ClientMetrics = received }, Settings = [$"telemetry.max.bytes={MaxBytes}"] };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task A_client_pushes_what_the_subscriptions_that_match_it_ask_for()
    {
        using var client = await WireClient.Connect(node.Address);
        await Subscribe(client, "mine", ("metrics", "a."), ("interval.ms", "60000"), ("match", "client_id=te.*,client_source_address=127.0.0.1"));
        await Subscribe(client, "others", ("metrics", "b."), ("match", "client_id=other"));

        var asked = await Get(client);
        Assert.Equal(["a."], asked.RequestedMetrics);
        Assert.Equal((60_000, MaxBytes, true), (asked.PushIntervalMs, asked.TelemetryMaxBytes, asked.DeltaTemporality));
        Assert.Equal([4, 3, 1, 2], asked.AcceptedCompressionTypes);
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, (await Get(client, asked.ClientInstanceId)).ErrorCode);

        Assert.Equal(ErrorCode.None, await Push(client, asked, CompressionCodec.None, Metrics));
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, await Push(client, asked, CompressionCodec.None, Metrics));
        var (push, metrics) = Assert.Single(received.All);
        Assert.Equal((asked.ClientInstanceId, "test", "User:ANONYMOUS", false), (push.InstanceId, push.ClientId, push.Principal.ToString(), push.IsLast));
        Assert.Equal(Metrics, metrics);

        // Whoever does not know that the subscription has changed is told, and may ask at once.
        await Subscribe(client, "mine", ("metrics", "c."));
        Assert.Equal(ErrorCode.UnknownSubscriptionId, await Push(client, asked, CompressionCodec.None, Metrics));
        Assert.Equal(["c."], (await Get(client, asked.ClientInstanceId)).RequestedMetrics);
    }

    [Fact]
    public async Task Pushes_come_in_each_compression()
    {
        using var client = await WireClient.Connect(node.Address);
        foreach (var codec in (CompressionCodec[])[CompressionCodec.Gzip, CompressionCodec.Snappy, CompressionCodec.Lz4, CompressionCodec.Zstd])
        {
            using var compressed = new PooledBytes();
            Compression.Compress(codec, null, RecordBatch.CurrentMagic, Metrics, compressed);

            Assert.Equal((codec, ErrorCode.None), (codec, await Push(client, await Get(client), codec, compressed.Span.ToArray())));
            Assert.Equal((codec, ErrorCode.InvalidRecord), (codec, await Push(client, await Get(client), codec, Noise)));
        }

        Assert.Equal([Metrics, Metrics, Metrics, Metrics], received.All.Select(static push => push.Metrics));
    }

    [Fact]
    public async Task A_push_that_is_too_large_or_grows_too_large_is_refused()
    {
        using var client = await WireClient.Connect(node.Address);
        using var bomb = new PooledBytes();
        Compression.Compress(CompressionCodec.Gzip, null, RecordBatch.CurrentMagic, new byte[1_000_000], bomb);

        Assert.InRange(bomb.Length, 1, MaxBytes);
        Assert.Equal(ErrorCode.TelemetryTooLarge, await Push(client, await Get(client), CompressionCodec.None, new byte[MaxBytes + 1]));
        Assert.Equal(ErrorCode.InvalidRecord, await Push(client, await Get(client), CompressionCodec.Gzip, bomb.Span.ToArray()));
        Assert.Equal(ErrorCode.InvalidRequest, await Push(client, new GetTelemetrySubscriptionsResponse(), CompressionCodec.None, Metrics));
        Assert.Empty(received.All);
    }

    [Fact]
    public async Task Subscriptions_are_kept_listed_and_taken_back_as_by_Kafka()
    {
        using var client = await WireClient.Connect(node.Address);
        await Subscribe(client, "b", ("metrics", " x. ,y."));
        await Subscribe(client, "a", ("interval.ms", "100"));

        var described = (await client.Call<DescribeConfigsResponse>(new DescribeConfigsRequest { Resources = [new() { ResourceType = ClientMetrics, ResourceName = "b", ConfigurationKeys = null }] }, 4)).Results[0].Configs;
        Assert.Equal([("interval.ms", "300000", 5), ("match", "", 5), ("metrics", "x.,y.", 7)], described.Select(static config => (config.Name, config.Value!, (int)config.ConfigSource)));
        Assert.Equal(["a", "b"], await List(client, 0));
        Assert.Equal(["a", "b"], await List(client, 1, Group, ClientMetrics));
        Assert.Equal(["1"], await List(client, 1, 8));

        Assert.Equal(ErrorCode.InvalidRequest, await Alter(client, "", 0, ("interval.ms", "100")));
        Assert.Equal(ErrorCode.InvalidRequest, await Alter(client, "a", 0, ("interval.ms", "99")));
        Assert.Equal(ErrorCode.InvalidConfig, await Alter(client, "a", 0, ("match", "nobody=x")));
        Assert.Equal(ErrorCode.None, await Alter(client, "a", 1, ("interval.ms", null)));
        Assert.Equal(["b"], await List(client, 0));
        Assert.Equal(ErrorCode.UnsupportedVersion, (await client.Call<ListConfigResourcesResponse>(new ListConfigResourcesRequest { ResourceTypes = [3] }, 1)).ErrorCode);
    }

    private static async Task<IEnumerable<string>> List(WireClient client, short version, params List<sbyte> types) =>
        (await client.Call<ListConfigResourcesResponse>(new ListConfigResourcesRequest { ResourceTypes = types }, version)).ConfigResources.Select(static resource => resource.ResourceName);

    private static Task<GetTelemetrySubscriptionsResponse> Get(WireClient client, Guid id = default) =>
        client.Call<GetTelemetrySubscriptionsResponse>(new GetTelemetrySubscriptionsRequest { ClientInstanceId = id }, 0);

    private static async Task<ErrorCode> Push(WireClient client, GetTelemetrySubscriptionsResponse asked, CompressionCodec codec, byte[] metrics) => (await client.Call<PushTelemetryResponse>(
        new PushTelemetryRequest { ClientInstanceId = asked.ClientInstanceId, SubscriptionId = asked.SubscriptionId, CompressionType = (sbyte)codec, Metrics = metrics }, 0)).ErrorCode;

    private async Task Subscribe(WireClient client, string name, params (string Name, string? Value)[] settings)
    {
        Assert.Equal(ErrorCode.None, await Alter(client, name, 0, settings));
        await Eventually.Holds(() => settings.All(setting => node.Parts.Broker.Cluster.Image.ConfigOf(new((Metadata.ConfigResourceType)ClientMetrics, name)).GetValueOrDefault(setting.Name) == setting.Value));
    }

    private static async Task<ErrorCode> Alter(WireClient client, string name, sbyte operation, params (string Name, string? Value)[] settings) => (await client.Call<IncrementalAlterConfigsResponse>(new IncrementalAlterConfigsRequest
    {
        Resources = [new() { ResourceType = ClientMetrics, ResourceName = name, Configs = [.. settings.Select(setting => new IncrementalAlterConfigsRequest.AlterableConfig { Name = setting.Name, ConfigOperation = operation, Value = setting.Value })] }],
    }, 1)).Responses[0].ErrorCode;
}
