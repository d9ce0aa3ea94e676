using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Requests;

/// <summary>Quotas as Kafka's tools set and show them.</summary>
public sealed class ClientQuotaRequestTests(RunningNode node) : IClassFixture<RunningNode>
{
    private const sbyte Exact = 0;
    private const sbyte Default = 1;
    private const sbyte Any = 2;

    [Fact]
    public async Task Quotas_are_shown_by_every_kind_of_filter()
    {
        using var client = await WireClient.Connect(node.Address);
        await Alter(client, "user=ann", "producer_byte_rate", 1e9);
        await Alter(client, "user=", "producer_byte_rate", 2e9);
        await Alter(client, "user=ann client-id=app", "request_percentage", 99.5);
        await Alter(client, "ip=10.0.0.9", "connection_creation_rate", 7);

        Assert.Equal(["ip=10.0.0.9: 7", "user=: 2000000000", "user=ann client-id=app: 99.5", "user=ann: 1000000000"], await Describe(client, strict: false));
        Assert.Equal(["user=ann client-id=app: 99.5", "user=ann: 1000000000"], await Describe(client, strict: false, ("user", Exact, "ann")));
        Assert.Equal(["user=ann: 1000000000"], await Describe(client, strict: true, ("user", Exact, "ann")));
        Assert.Equal(["user=: 2000000000"], await Describe(client, strict: true, ("user", Default, null)));
        Assert.Equal(["user=: 2000000000", "user=ann: 1000000000"], await Describe(client, strict: true, ("user", Any, null)));
        Assert.Equal(["user=ann client-id=app: 99.5"], await Describe(client, strict: false, ("client-id", Any, null)));
        Assert.Equal(["ip=10.0.0.9: 7"], await Describe(client, strict: true, ("ip", Exact, "10.0.0.9")));
    }

    [Theory]
    [InlineData("", Exact, "a", ErrorCode.InvalidRequest)]
    [InlineData("group", Exact, "a", ErrorCode.UnsupportedVersion)]
    [InlineData("user", Exact, null, ErrorCode.InvalidRequest)]
    [InlineData("user", Default, "a", ErrorCode.InvalidRequest)]
    [InlineData("user", Any, "a", ErrorCode.InvalidRequest)]
    [InlineData("user", 3, null, ErrorCode.InvalidRequest)]
    [InlineData("client-id", Any, null, ErrorCode.InvalidRequest)] // twice
    [InlineData("ip", Any, null, ErrorCode.InvalidRequest)] // with a client id
    public async Task A_filter_that_cannot_be_is_refused(string type, sbyte match, string? name, ErrorCode error)
    {
        using var client = await WireClient.Connect(node.Address);

        var response = await client.Call<DescribeClientQuotasResponse>(
            new DescribeClientQuotasRequest { Components = [new() { EntityType = "client-id", MatchType = Any, Match = null }, new() { EntityType = type, MatchType = match, Match = name }] }, 1);

        Assert.Equal(error, response.ErrorCode);
        Assert.Null(response.Entries);
    }

    [Fact]
    public async Task A_host_without_an_address_has_no_quota()
    {
        using var client = await WireClient.Connect(node.Address);

        Assert.Equal(ErrorCode.InvalidRequest, await Alter(client, "ip=not an address", "connection_creation_rate", 7));
    }

    [Fact]
    public async Task Who_creates_too_many_partitions_is_refused_and_muted_by_the_node_it_asked()
    {
        using var admin = await WireClient.Connect(node.Address);
        await Alter(admin, "client-id=test", "controller_mutation_rate", 0.001);
        using var client = await WireClient.Connect(node.Address);
        using var other = await WireClient.Connect(node.Address);

        var first = await client.Call<CreateTopicsResponse>(Creation("first"), 7);
        var second = await client.Call<CreateTopicsResponse>(Creation("second"), 7);
        var older = await other.Call<CreateTopicsResponse>(Creation("third"), 5);
        await Alter(admin, "client-id=test", "controller_mutation_rate", null);

        Assert.Equal((ErrorCode.None, 0), (first.Topics[0].ErrorCode, first.ThrottleTimeMs));
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, second.Topics[0].ErrorCode);
        Assert.True(second.ThrottleTimeMs > 900_000);
        Assert.Equal(ErrorCode.None, older.Topics[0].ErrorCode);
        Assert.True(older.ThrottleTimeMs > 1_900_000);
    }

    private static CreateTopicsRequest Creation(string topic) => new() { TimeoutMs = 30_000, Topics = [new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1 }] };

    /// <param name="entity">For example <c>user=ann client-id=</c>, without a name for the default.</param>
    /// <param name="limit">Null to remove it.</param>
    private static async Task<ErrorCode> Alter(WireClient client, string entity, string key, double? limit)
    {
        var parts = entity.StartsWith("ip=", StringComparison.Ordinal) ? [entity] : entity.Split(' ');
        var response = await client.Call<AlterClientQuotasResponse>(
            new AlterClientQuotasRequest
            {
                Entries =
                [
                    new()
                    {
                        Entity = [.. parts.Select(part => part.Split('=')).Select(part => new AlterClientQuotasRequest.EntityData { EntityType = part[0], EntityName = part[1].Length == 0 ? null : part[1] })],
                        Ops = [new() { Key = key, Value = limit ?? 0, Remove = limit is null }],
                    },
                ],
            },
            1);
        return response.Entries[0].ErrorCode;
    }

    private static async Task<IEnumerable<string>> Describe(WireClient client, bool strict, params (string Type, sbyte Match, string? Name)[] filters)
    {
        var response = await client.Call<DescribeClientQuotasResponse>(
            new DescribeClientQuotasRequest
            {
                Strict = strict,
                Components = [.. filters.Select(filter => new DescribeClientQuotasRequest.ComponentData { EntityType = filter.Type, MatchType = filter.Match, Match = filter.Name })],
            },
            1);
        return response.Entries!.Select(entry => $"{string.Join(' ', entry.Entity.Select(part => $"{part.EntityType}={part.EntityName}"))}: {entry.Values[0].Value}").Order(StringComparer.Ordinal);
    }
}
