using System.Text;
using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Sharing;

/// <summary>A record of a topic, as text.</summary>
internal sealed record TextRecord(string? Key, string? Value, params (string Name, string Value)[] Headers);

/// <summary>A node with a topic that a share group has begun to read, at its first record.</summary>
internal sealed class SharedTopic : IAsyncDisposable
{
    public const string Name = "shared";
    private const string Group = "shares";

    private readonly WireClient wire;

    private SharedTopic(ClusterNode node, WireClient wire, TopicId id, ShareClient client)
    {
        Node = node;
        this.wire = wire;
        Id = id;
        Client = client;
    }

    public ClusterNode Node { get; }

    public TopicId Id { get; }

    /// <summary>A member of the group.</summary>
    public ShareClient Client { get; }

    /// <summary>How old records are when they are produced.</summary>
    public TimeSpan Age { get; set; }

    /// <param name="settings">Of the group.</param>
    public static async Task<SharedTopic> Begin(params (string Name, string Value)[] settings)
    {
        var node = new ClusterNode(static options => options with { ShareGroups = new ShareOptions { RecordLockDurationMs = 60_000 } });
        var id = await node.CreateTopic(Name, ClusterNode.Self);
        await node.CreateTopic(TopicName.ShareGroupState, ClusterNode.Self);
        var topic = new SharedTopic(node, await node.Connect(), id, await ShareClient.Connect(node, id));
        topic.Set(ConfigResource.Group(Group), settings);
        await Eventually.Holds(async () => await topic.Initialize() == ErrorCode.None, "the state of the partition has begun");
        return topic;
    }

    public void Set(ConfigResource resource, params (string Name, string Value)[] settings) =>
        Node.Apply([.. settings.Select(setting => new ConfigChanged(resource, setting.Name, setting.Value))]);

    /// <summary>Writes records, each in a batch of its own.</summary>
    public async Task Produce(params TextRecord[] records)
    {
        foreach (var record in records)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append((DateTimeOffset.UtcNow - Age).ToUnixTimeMilliseconds(), Bytes(record.Key), Bytes(record.Value), [.. record.Headers.Select(static header => new RecordHeader(header.Name, Bytes(header.Value)))]);
            var response = await wire.Call<ProduceResponse>(
                new ProduceRequest { Acks = -1, TimeoutMs = 10_000, TopicData = [new() { Name = Name, PartitionData = [new() { Records = new MemoryRecords(builder.BuildArray()) }] }] }, 10);
            Assert.Equal(ErrorCode.None, response.Responses[0].PartitionResponses[0].ErrorCode);
        }
    }

    /// <summary>All records of a topic.</summary>
    public async Task<List<TextRecord>> Read(string topic)
    {
        var log = (await wire.Fetch(topic, 0)).Responses[0].Partitions[0].Records!;
        var records = new List<TextRecord>();
        for (var rest = ((MemoryRecords)log).Memory; RecordBatchView.TryRead(rest.Span, out var batch, out _); rest = rest[batch.SizeInBytes..])
        {
            foreach (var record in new RecordEnumerator(batch.Payload, batch))
            {
                var headers = new List<(string, string)>();
                foreach (var header in record.Headers)
                {
                    headers.Add((Encoding.UTF8.GetString(header.Key), Encoding.UTF8.GetString(header.Value.Bytes)));
                }

                records.Add(new TextRecord(Text(record.Key), Text(record.Value), [.. headers]));
            }
        }

        return records;
    }

    /// <summary>How many records the group is done with, of those that are stored from its start on.</summary>
    public async Task<int> CountDone() => (await wire.Call<ReadShareGroupStateSummaryResponse>(
        new ReadShareGroupStateSummaryRequest { GroupId = Group, Topics = [new() { TopicId = Id.Value, Partitions = [new() { Partition = 0 }] }] }, 1)).Results[0].Partitions[0].DeliveryCompleteCount;

    /// <summary>Has the next leader epoch of the topic begin here, with what is stored.</summary>
    public async Task MoveLeader()
    {
        var epoch = Node.Partitions.Find(Name, 0)!.LeaderEpoch;
        Node.Apply(new PartitionChanged(Id, 0, Leader: ClusterNode.Self));
        await Eventually.Holds(() => Node.Partitions.Find(Name, 0) is { IsServing: true } partition && partition.LeaderEpoch > epoch, "the next epoch has begun");
    }

    /// <summary>What the member gets as soon as the next leader gives anything out.</summary>
    public async Task<(long First, long Last, short Count)[]> AcquireFromNewLeader()
    {
        (long, long, short)[] acquired = [];
        await Eventually.Holds(
            async () =>
            {
                var partitions = (await Client.Fetch()).Responses.SelectMany(static topic => topic.Partitions);
                acquired = [.. partitions.SelectMany(static partition => partition.AcquiredRecords).Select(static records => (records.FirstOffset, records.LastOffset, records.DeliveryCount))];
                return acquired.Length > 0;
            },
            "the new leader gives records out");
        return acquired;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        wire.Dispose();
        await Node.DisposeAsync();
    }

    private static byte[]? Bytes(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private static string? Text(OptionalBytes bytes) => bytes.HasValue ? Encoding.UTF8.GetString(bytes.Bytes) : null;

    private async Task<ErrorCode> Initialize() => (await wire.Call<InitializeShareGroupStateResponse>(
        new InitializeShareGroupStateRequest { GroupId = Group, Topics = [new() { TopicId = Id.Value, Partitions = [new() { StateEpoch = 1, StartOffset = 0 }] }] }, 0)).Results[0].Partitions[0].ErrorCode;
}
