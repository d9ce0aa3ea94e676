using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Hosting;

/// <summary>Directories that get no new replicas (KIP-1066), on a node alone.</summary>
public sealed class CordonedDirectoryTests : IAsyncLifetime
{
    private readonly RunningNode node = new() { SubDirectories = ["a", "b"] };

    private string A => Path.Combine(node.DataDirectory, "a");

    private string B => Path.Combine(node.DataDirectory, "b");

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task A_cordoned_directory_gets_no_replicas_until_it_is_open_again()
    {
        using var connection = new WireConnection(node.EndPoint, 30_000);
        Assert.Equal((ErrorCode.None, null), Cordon(connection, "1", A));
        await Eventually.Holds(() => IsCordoned(connection, A) && !IsCordoned(connection, B));

        BrokerCalls.CreateTopic(node.EndPoint, "t", 4, new Dictionary<string, string>());
        Assert.Equal((0, 4), (CountOf(connection, A), CountOf(connection, B)));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move(connection, A));

        Cordon(connection, "1", null);
        await Eventually.Holds(() => !IsCordoned(connection, A));
        Assert.Equal(ErrorCode.None, Move(connection, A));
        await Eventually.Holds(() => CountOf(connection, A) == 1);
    }

    [Fact]
    public void What_cannot_be_cordoned_is_refused()
    {
        using var connection = new WireConnection(node.EndPoint, 30_000);

        Assert.Equal((ErrorCode.InvalidRequest, "All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : /nowhere"), Cordon(connection, "1", "/nowhere"));
        Assert.Equal((ErrorCode.InvalidRequest, "When cordoned.log.dirs is set to *, it must not contain other values"), Cordon(connection, "1", $"*,{A}"));
        Assert.Equal((ErrorCode.InvalidRequest, "Cannot update these configs at default cluster level, broker id must be specified: [cordoned.log.dirs]"), Cordon(connection, "", "*"));
    }

    [Fact]
    public async Task A_broker_without_an_open_directory_gets_no_topics()
    {
        using var connection = new WireConnection(node.EndPoint, 30_000);
        Cordon(connection, "1", "*");
        await Eventually.Holds(() => node.Parts.Broker.Cluster.Image.Brokers.Values.Single().IsCordoned);

        var refused = Assert.Single(connection.Call<CreateTopicsResponse>(new CreateTopicsRequest { TimeoutMs = 30_000, Topics = [new() { Name = "t", NumPartitions = 1, ReplicationFactor = 1 }] }, 7).Topics);

        Assert.Equal(ErrorCode.InvalidReplicationFactor, refused.ErrorCode);
        Assert.Contains("cordoned", refused.ErrorMessage);

        var manual = new CreateTopicsRequest
        {
            Topics = [new() { Name = "t", NumPartitions = -1, ReplicationFactor = -1, Assignments = [new() { BrokerIds = [1] }] }],
        };
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, connection.Call<CreateTopicsResponse>(manual, 7).Topics[0].ErrorCode);
    }

    /// <param name="directories">Null to open all again.</param>
    private static (ErrorCode Error, string? Message) Cordon(WireConnection connection, string broker, string? directories)
    {
        var answer = connection.Call<IncrementalAlterConfigsResponse>(new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = 4, ResourceName = broker, Configs = [new() { Name = "cordoned.log.dirs", ConfigOperation = (sbyte)(directories is null ? 1 : 0), Value = directories }] }],
        }, 1).Responses[0];
        return (answer.ErrorCode, answer.ErrorMessage);
    }

    private static ErrorCode Move(WireConnection connection, string directory) => connection.Call<AlterReplicaLogDirsResponse>(
        new AlterReplicaLogDirsRequest { Dirs = [new() { Path = directory, Topics = [new() { Name = "t", Partitions = [0] }] }] }, 2).Results[0].Partitions[0].ErrorCode;

    private static bool IsCordoned(WireConnection connection, string directory) => Describe(connection, directory).IsCordoned;

    private static int CountOf(WireConnection connection, string directory) => Describe(connection, directory).Topics.Where(static topic => topic.Name == "t").Sum(static topic => topic.Partitions.Count(static partition => !partition.IsFutureKey));

    private static DescribeLogDirsResponse.DescribeLogDirsResult Describe(WireConnection connection, string directory) =>
        connection.Call<DescribeLogDirsResponse>(new DescribeLogDirsRequest { Topics = null }, 5).Results.Single(result => result.LogDir == directory);
}
