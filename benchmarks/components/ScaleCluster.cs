using System.Collections.Immutable;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;

namespace ActorBroker.Benchmarks;

/// <summary>The real controller core and journal codec, driven by simulated brokers in three racks and in virtual time.</summary>
internal sealed class ScaleCluster
{
    public const short ReplicationFactor = 3;

    public static readonly ControllerEpoch Epoch = new(1);

    /// <summary>The defaults, with the topic settings of a production cluster.</summary>
    public static readonly ControllerOptions Options = new(1, ReplicationFactor, static (_, _) => null, static (_, _) => null)
    {
        TopicConfigDefault = static name => name switch { "min.insync.replicas" => "2", "flush.mode" => "group-commit", _ => null },
    };

    private static readonly ControllerCore Core = new(Options);

    private ControllerState state;

    public ScaleCluster(ClusterImage image) => state = Core.Begin(image);

    private ScaleCluster(ControllerState state, MonotonicTime now) => (this.state, Now) = (state, now);

    public ClusterImage Image => state.Image;

    public MonotonicTime Now { get; set; } = MonotonicTime.Zero;

    /// <summary>Gets the batches written since this object was created, one for each decision that changed something.</summary>
    public List<byte[]> Journal { get; } = [];

    public IEnumerable<NodeId> Brokers => Image.Brokers.Keys.Order();

    public IEnumerable<PartitionImage> Partitions => Image.Topics.Values.SelectMany(static topic => topic.Partitions);

    /// <summary>Returns a topic whose name has dots and underscores, so that the controller must check it for collisions.</summary>
    public static NewTopic Topic(int number, int partitions) => new(
        $"shop.orders.events_{number}", TopicId.NewRandom(), partitions, ReplicationFactor,
        ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty, ImmutableSortedDictionary<string, string?>.Empty);

    /// <summary>Applies batches as a broker or a recovering controller does.</summary>
    public static ClusterImage Replay(ClusterImage image, IEnumerable<byte[]> batches, List<MetadataEvent>? events = null)
    {
        foreach (var batch in batches)
        {
            JournalRecords.ReadEvents(batch, new Offset(image.Version), (offset, change) =>
            {
                image = MetadataSnapshot.Apply(image, change, offset);
                events?.Add(change);
            });
        }

        return image;
    }

    /// <summary>Returns an independent cluster in the same state, with an empty journal.</summary>
    public ScaleCluster Fork() => new(state, Now);

    public ControllerReply Execute(ControllerCommand command)
    {
        var decision = Core.Decide(state, command, Now);
        if (!decision.Events.IsEmpty)
        {
            // The controller encodes each event twice: to check the decision's size, and to write it.
            _ = decision.Events.Sum(static change => MetadataRecordCodec.Encode(change).Length);
            Journal.Add(JournalRecords.OfEvents(new Offset(Image.Version), Epoch, decision.Events, nowMs: 0));
        }

        state = decision.After;
        return decision.Reply;
    }

    /// <summary>Registers a new process of a broker and unfences it.</summary>
    public void Start(NodeId id)
    {
        var endpoint = new BrokerEndpoint("PLAINTEXT", $"broker-{id}.invalid", 9092);
        Execute(new RegisterBroker(id, Guid.NewGuid(), [endpoint], $"rack-{id.Value % 3}") { Features = Feature.Ranges });
        Execute(Heartbeat(id));
    }

    public void Fence(NodeId id) => Execute(new FenceBroker(id, Image.Brokers[id].Epoch, "lost"));

    public BrokerHeartbeat Heartbeat(NodeId id, int syncLatencyMs = 1) =>
        new(id, Image.Brokers[id].Epoch, Image.Version, WantFence: false, WantShutdown: false, [])
        {
            Features = Feature.Ranges,
            Health = new HealthReport(syncLatencyMs, WallClockMs: 1_800_000_000_000 + (Now - MonotonicTime.Zero))
            {
                Clock = ClockCondition.Confirmed,
            },
        };

    /// <summary>Returns the leaders' proposals that add a broker to every ISR from which it is missing, one for each partition.</summary>
    public List<AlterPartition> ProposalsFor(NodeId id) =>
    [
        .. from topic in Image.Topics.Values
           from partition in topic.Partitions
           where partition.Replicas.Contains(id) && !partition.Isr.Contains(id)
           let isr = partition.Isr.Add(id).Select(member => new IsrMember(member, Image.Brokers[member].Epoch))
           let change = new IsrChange(topic.Id, partition.Index, partition.LeaderEpoch, partition.Epoch, [.. isr])
           select new AlterPartition(partition.Leader, Image.Brokers[partition.Leader].Epoch, [change]),
    ];
}
