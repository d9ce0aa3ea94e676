using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Members that join a share group, get records, and are gone without a word, as after <c>kill -9</c>: the group has to notice both.</summary>
internal sealed class VanishingMember(ShareContext context, string groupId, int seed)
{
    private const short HeartbeatVersion = 1;
    private const short FetchVersion = 1;
    private const short FindCoordinatorVersion = 4;
    private const short MetadataVersionWithIds = 10;

    /// <summary>What members of Kafka's Java client expect of a partition; they end when they are told anything else.</summary>
    private static readonly ErrorCode[] Expected =
    [
        ErrorCode.None, ErrorCode.NotLeaderOrFollower, ErrorCode.ReplicaNotAvailable, ErrorCode.KafkaStorageError, ErrorCode.FencedLeaderEpoch, ErrorCode.OffsetNotAvailable, ErrorCode.UnknownTopicOrPartition,
        ErrorCode.UnknownTopicId, ErrorCode.InconsistentTopicId, ErrorCode.UnknownLeaderEpoch, ErrorCode.UnknownServerError,
    ];

    private readonly Random random = new(seed);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && !context.IsDraining)
        {
            try
            {
                Live(Guid.NewGuid().ToString());
            }
            catch (IOException)
            {
                // Whoever does not live long may die early.
            }

            await Task.Delay(random.Next(1_000, 15_000), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Live(string memberId)
    {
        var view = context.Cluster.View;
        using (var any = view.Connect(1 + random.Next(context.Cluster.Nodes.Count)))
        {
            var found = any.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { KeyType = 0, CoordinatorKeys = [groupId] }, FindCoordinatorVersion).Coordinators[0];
            if (found.ErrorCode != ErrorCode.None)
            {
                return;
            }

            using var coordinator = view.Connect(found.NodeId);
            coordinator.Call<ShareGroupHeartbeatResponse>(new ShareGroupHeartbeatRequest { GroupId = groupId, MemberId = memberId, MemberEpoch = 0, SubscribedTopicNames = [.. context.Topics.Names] }, HeartbeatVersion);
        }

        var leaders = view.FindLeaders();
        var partition = context.Topics[random.Next(context.Topics.Count)];
        if (!leaders.TryGetValue(partition, out var leader))
        {
            return;
        }

        using var reading = view.Connect(leader);
        var request = new ShareFetchRequest
        {
            GroupId = groupId,
            MemberId = memberId,
            MaxWaitMs = 500,
            MinBytes = 1,
            MaxBytes = 100_000,
            MaxRecords = random.Next(1, 100),
            BatchSize = 100,
            Topics = [new() { TopicId = TopicIdOf(reading, partition), Partitions = [new() { PartitionIndex = partition.Partition }] }],
        };
        foreach (var error in reading.Call<ShareFetchResponse>(request, FetchVersion).Responses.SelectMany(static topic => topic.Partitions).Select(static data => data.ErrorCode).Except(Expected))
        {
            throw new AnomalyException($"a share fetch of {partition} was answered with {error}");
        }
    }

    private static Guid TopicIdOf(WireConnection connection, TopicPartition partition) =>
        connection.Call<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = partition.Topic }] }, MetadataVersionWithIds).Topics[0].TopicId;
}
