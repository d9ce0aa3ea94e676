using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace Simulation;

/// <summary>The real controller, with brokers that have only disks, sizes and a replication speed.</summary>
internal sealed class SimBalancedCluster(int seed)
{
    public const long MaxPartitionBytes = 8L << 30;

    private const long CapacityBytes = 400L << 30;

    private static readonly ControllerCore Controller = new(new(1, 1, TopicConfigs.Problem, BrokerConfigs.DynamicProblem));

    private readonly Random random = new(~seed);
    private readonly Dictionary<TopicIdPartition, long> sizes = [];
    private readonly Dictionary<(TopicIdPartition, NodeId), long> copied = [];
    private readonly Dictionary<NodeId, long> otherBytes = [];
    private readonly HashSet<NodeId?> drained = [];
    private int lastId;

    public ControllerState State { get; private set; } = Controller.Begin(ClusterImage.Empty);

    public MonotonicTime Now { get; set; }

    public MonotonicTime RestartedAt { get; private set; }

    public List<NodeId> Brokers { get; } = [];

    public List<TopicIdPartition> Partitions { get; } = [];

    public Dictionary<NodeId, MonotonicTime> DownSince { get; } = [];

    public bool HasRacks => seed % 3 == 0;

    public static PartitionImage Find(ClusterImage image, TopicIdPartition id) => image.FindTopic(id.TopicId)!.Partitions[id.Partition];

    public void Create()
    {
        for (var count = random.Next(3, 6); count > 0; count--)
        {
            AddBroker();
        }

        foreach (var name in new[] { "a", "b" })
        {
            var topic = new NewTopic(
                name, new TopicId(NewId()), random.Next(2, 10), (short)random.Next(1, 4),
                ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty, ImmutableSortedDictionary<string, string?>.Empty);
            Decide(new CreateTopics([topic], ValidateOnly: false));
            Partitions.AddRange(Enumerable.Range(0, topic.Partitions).Select(index => new TopicIdPartition(topic.Id, index)));
        }

        Partitions.ForEach(id => sizes[id] = random.NextInt64(MaxPartitionBytes / 8, MaxPartitionBytes));
    }

    public ControllerReply Decide(ControllerCommand command)
    {
        var decision = Controller.Decide(State, command, Now);
        State = decision.After;
        return decision.Reply;
    }

    public void ChangeController() => State = Controller.Begin(State.Image);

    public void AddBroker()
    {
        Brokers.Add(new NodeId(Brokers.Count));
        Start(Brokers[^1]);
    }

    public void Start(NodeId id)
    {
        Decide(new RegisterBroker(id, NewId(), [], HasRacks ? $"rack{id.Value % 3}" : null) { Features = Feature.Ranges });
        Decide(new BrokerHeartbeat(id, EpochOf(id), State.Image.Version, WantFence: false, WantShutdown: false, []));
        DownSince.Remove(id);
        RestartedAt = Now;
    }

    public void Kill(NodeId id)
    {
        Decide(new FenceBroker(id, EpochOf(id), "crash"));
        DownSince[id] = Now;
    }

    public void SetMode(string config, NodeId? broker)
    {
        Decide(new AlterConfigs([new(ConfigResource.AllBrokers, [new(config, ConfigOperation.Set, $"{broker}")], false)], false));
        drained.Add(config == BrokerModes.DrainingConfig ? broker : null);
    }

    public bool WasDrained(NodeId id) => drained.Contains(id);

    public void FillDisk(NodeId id) => otherBytes[id] = (CapacityBytes * 92 / 100) - BytesOn(id);

    public bool WasFilled(NodeId id) => otherBytes.ContainsKey(id);

    public bool IsFull(NodeId id) => otherBytes.GetValueOrDefault(id) + BytesOn(id) > CapacityBytes * 0.9;

    public long BytesOn(NodeId id) => ReplicasOn(id).Sum(static replica => replica.Bytes);

    /// <summary>Lets followers copy, and leaders propose the ISR of the live replicas that have caught up.</summary>
    public void Replicate()
    {
        foreach (var id in Partitions)
        {
            var partition = Find(State.Image, id);
            if (partition.Leader == NodeId.None || (partition.Isr.Length == partition.Replicas.Length && DownSince.Count == 0))
            {
                continue;
            }

            var isRecovering = partition.LeaderRecoveryState == LeaderRecoveryState.Recovering;
            var isr = partition.Replicas.RemoveAll(broker => DownSince.ContainsKey(broker)
                || !(partition.Isr.Contains(broker) || (!isRecovering && Copy(id, broker))));
            if (isRecovering || isr.Length != partition.Isr.Length || !isr.All(partition.Isr.Contains))
            {
                var change = new IsrChange(
                    id.TopicId, id.Partition, partition.LeaderEpoch, partition.Epoch,
                    [.. isr.Select(one => new IsrMember(one, EpochOf(one)))]);
                Decide(new AlterPartition(partition.Leader, EpochOf(partition.Leader), [change]));
            }
        }
    }

    public void Report(int lossPercentage)
    {
        foreach (var id in Brokers.Where(id => !DownSince.ContainsKey(id) && random.Next(100) >= lossPercentage))
        {
            ImmutableArray<ReplicaUsage> replicas = [.. ReplicasOn(id)];
            var usable = CapacityBytes - otherBytes.GetValueOrDefault(id) - replicas.Sum(static replica => replica.Bytes);
            Decide(new ReportLoad(id, EpochOf(id), [new(CapacityBytes, usable, IsCordoned: false)], replicas));
        }
    }

    private bool Copy(TopicIdPartition id, NodeId broker)
    {
        copied[(id, broker)] = copied.GetValueOrDefault((id, broker)) + random.NextInt64(MaxPartitionBytes / 16, MaxPartitionBytes / 2);
        return copied[(id, broker)] >= sizes[id] && copied.Remove((id, broker));
    }

    private IEnumerable<ReplicaUsage> ReplicasOn(NodeId broker)
    {
        foreach (var id in Partitions)
        {
            if (Find(State.Image, id) is var partition && partition.Replicas.Contains(broker))
            {
                var bytes = partition.Adding.Contains(broker) ? copied.GetValueOrDefault((id, broker)) : sizes[id];
                yield return new ReplicaUsage(id, bytes, partition.Leader == broker ? sizes[id] >> 10 : 0);
            }
        }
    }

    private BrokerEpoch EpochOf(NodeId id) => State.Image.Brokers[id].Epoch;

    private Guid NewId() => new(++lastId, 1, 1, new byte[8]);
}
