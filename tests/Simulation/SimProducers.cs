using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Model;

namespace Simulation;

/// <summary>The producers of all transactional ids, and those whose place another one has taken.</summary>
public sealed class SimProducers(World world)
{
    public const string TopicName = "transactional";

    /// <summary>Of the topic that they write to. Nobody deletes its records.</summary>
    public const int PartitionCount = 3;

    public static readonly TopicId Topic = new(new Guid(10, 11, 12, new byte[8]));

    private readonly List<SimProducer> all = [];
    private readonly Dictionary<ProducerIdentity, SimProducer> holders = [];
    private bool isHealed;

    public IReadOnlyList<string> Ids { get; } = IdsOf(world);

    /// <summary>Whether each of them has committed a transaction since all was healed, but for those that went away for ever.</summary>
    public bool AreDone => Ids.All(id => all.Exists(producer => producer.Id == id && producer is { IsOver: true, IsReplaced: false }));

    public static IReadOnlyList<string> IdsOf(World world) => world.Shape.Transactions is null ? [] : ["x", "y", "z"];

    public static TopicPartition NameOf(int partition) => new(TopicName, partition);

    public void Begin()
    {
        foreach (var id in Ids)
        {
            Start(id);
        }
    }

    /// <summary>Another one comes after a while; who was there does not know.</summary>
    public void Replace(SimProducer producer)
    {
        producer.IsReplaced = true;
        world.At(world.Between(1, 4_000), () => Start(producer.Id));
    }

    /// <summary>From now on everybody commits one transaction more. One may leave what is open to its coordinator.</summary>
    public void OnHealed()
    {
        isHealed = true;
        foreach (var producer in all)
        {
            producer.Finish(isGone: producer.IsReplaced || world.Chance(0.2));
        }
    }

    /// <summary>Checks that no other producer was ever given this id and epoch, which could not fence either of them.</summary>
    public ProducerIdentity Claim(ProducerIdentity identity, SimProducer producer) =>
        holders.TryAdd(identity, producer) || holders[identity] == producer
            ? identity
            : throw new LawBrokenException($"transactions: two producers of '{producer.Id}' were given {identity}");

    public void Disconnect(NodeId node) => all.ForEach(producer => producer.OnDisconnected(node));

    private void Start(string id)
    {
        var version = world.Shape.Transactions == TransactionVersion.EpochBump && world.Chance(0.7) ? TransactionVersion.EpochBump : TransactionVersion.Classic;
        var producer = new SimProducer(world, id, version);
        all.Add(producer);
        if (isHealed)
        {
            producer.Finish(isGone: false);
        }

        world.At(world.Between(1, 1_000), producer.Act);
    }
}
