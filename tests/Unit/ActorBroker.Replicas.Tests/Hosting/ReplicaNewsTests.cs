using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Dispatch;
using ActorBroker.Replicas.Hosting;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using Akka.Actor;

namespace ActorBroker.Replicas.Tests.Hosting;

/// <summary>What the replica manager of broker 2 tells its replicas of changes in the cluster. The replicas do not run here.</summary>
public sealed class ReplicaNewsTests : IDisposable
{
    private const int Shared = 20;

    private static readonly NodeId Lost = new(1);
    private static readonly NodeId Self = new(2);
    private static readonly NodeId Other = new(3);

    private readonly DirectoryInfo directory = Scratch.Create("replica-news-");
    private readonly ActorSystem system = ActorSystem.Create("test");
    private readonly LogManager logs;
    private readonly ClusterState cluster;
    private readonly IActorRef region;
    private readonly IActorRef manager;
    private readonly TopicId shared = TopicId.NewRandom();
    private readonly TopicId elsewhere = TopicId.NewRandom();

    public ReplicaNewsTests()
    {
        logs = LogManager.Open(new LogManagerOptions { Directories = [directory.FullName], NodeId = Self, ConfigOf = static _ => LogConfig.Default });
        region = system.ActorOf(Props.Create(static () => new Region()));
        cluster = new ClusterState("cluster", ((MetadataEvent[])
        [
            .. new[] { Lost, Self, Other }.Select(static id => new BrokerRegistered(new BrokerImage(id, new BrokerEpoch(id.Value), Guid.NewGuid(), [], null, Fenced: false))),
            new TopicCreated(shared, "shared"),
            .. Enumerable.Range(0, Shared).Select(index => new PartitionCreated(shared, PartitionOf(index, Lost, Self))),
            new TopicCreated(elsewhere, "elsewhere"),
            .. Enumerable.Range(0, Shared).Select(index => new PartitionCreated(elsewhere, PartitionOf(index, Self, Other))),
        ]).Aggregate(ClusterImage.Empty, static (image, change) => image.Apply(change)));
        var settings = new ReplicaSettings(Self, static (_, _) => TopicConfig.From(new Dictionary<string, string>(), new Dictionary<string, string>()), TimeSpan.FromHours(1), TimeProvider.System) { Region = region };
        manager = system.ActorOf(Props.Create(() => new ReplicaManagerActor(settings, cluster, new LocalPartitions(), logs)));
    }

    public void Dispose()
    {
        system.Terminate().Wait();
        logs.Dispose();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_lost_broker_is_one_message_for_each_replica_that_it_shared()
    {
        var told = await Told(
        [
            new BrokerChanged(Lost, new BrokerEpoch(1), Fenced: true),
            .. Enumerable.Range(0, Shared).Select(index => new PartitionChanged(shared, index, Isr: [Self], Leader: Self)),
        ]);

        Assert.Equal(Enumerable.Range(0, Shared), told.Select(assign => assign.Image.Index).Order());
        Assert.All(told, assign => Assert.Equal((Self, true), (assign.State.Leader, assign.State.Replicas.Single(replica => replica.Node == Lost).IsFenced)));
    }

    [Fact]
    public async Task Replicas_hear_of_a_broker_as_long_as_they_share_a_partition_with_it()
    {
        await Told([new PartitionChanged(shared, 0, Isr: [Self], Leader: Self, Replicas: [Self, Other])]);

        var ofLost = await Told([new BrokerChanged(Lost, new BrokerEpoch(1), Fenced: true)]);
        var ofOther = await Told([new BrokerChanged(Other, new BrokerEpoch(3), Fenced: true)]);

        Assert.Equal(Enumerable.Range(1, Shared - 1), ofLost.Select(assign => assign.Image.Index).Order());
        Assert.Equal(Shared + 1, ofOther.Count);
    }

    [Fact]
    public async Task Who_asks_whether_replicas_serve_waits_for_changes_that_are_on_their_way()
    {
        await Settled();
        MetadataEvent[] events = [new PartitionChanged(shared, 0, Leader: Self)];
        cluster.Image = events.Aggregate(cluster.Image, static (image, change) => image.Apply(change));

        var asked = Settled();
        await manager.Ask<ActorIdentity>(new Identify(null), Eventually.Deadline);
        var wasAnswered = asked.IsCompleted;
        manager.Tell(new MetadataChanged(cluster.Image, [.. events]), ActorRefs.NoSender);
        await asked;

        Assert.False(wasAnswered);
    }

    [Fact]
    public async Task Topics_of_one_name_begin_one_after_the_other_although_the_image_is_ahead()
    {
        TopicId[] ids = [.. Enumerable.Range(0, 4).Select(static _ => TopicId.NewRandom())];
        var changes = ids.Select((id, i) => (MetadataEvent[])
        [
            .. i > 0 ? new MetadataEvent[] { new TopicDeleted(ids[i - 1]) } : [],
            new TopicCreated(id, "again"),
            new PartitionCreated(id, PartitionOf(0, Self)),
        ]).ToList();
        var images = new List<ClusterImage> { cluster.Image };
        changes.ForEach(events => images.Add(events.Aggregate(images[^1], static (image, change) => image.Apply(change))));
        await Settled();
        cluster.Image = images[^1];

        for (var i = 0; i < ids.Length; i++)
        {
            manager.Tell(new MetadataChanged(images[i + 1], [.. changes[i]]), ActorRefs.NoSender);
            await Eventually.Holds(async () => (await Begun()).Count == i + 1, $"replica {i} has begun");
        }

        Assert.Equal(ids, await Begun());

        async Task<List<TopicId>> Begun() => await region.Ask<List<TopicId>>("again", Eventually.Deadline);
    }

    private static PartitionImage PartitionOf(int index, params NodeId[] replicas) =>
        new(index, [.. replicas], [.. replicas], replicas[0], new LeaderEpoch(0), new PartitionEpoch(0));

    /// <summary>What replicas are told of changes.</summary>
    private async Task<List<ReplicaActor.Assign>> Told(MetadataEvent[] events)
    {
        await Settled();
        await region.Ask<List<ReplicaActor.Assign>>(Region.Take, Eventually.Deadline);
        cluster.Image = events.Aggregate(cluster.Image, static (image, change) => image.Apply(change));
        manager.Tell(new MetadataChanged(cluster.Image, [.. events]), ActorRefs.NoSender);
        await Settled();
        return await region.Ask<List<ReplicaActor.Assign>>(Region.Take, Eventually.Deadline);
    }

    /// <summary>Answered after everything that was told before.</summary>
    private Task Settled() => manager.Ask(new ReplicaManagerActor.WhenServing([]), Eventually.Deadline);

    /// <summary>Its replicas do nothing but begin and end.</summary>
    private sealed class Region : UntypedActor
    {
        public const string Take = "take";

        private readonly List<(TopicPartition Name, TopicId Topic)> begun = [];
        private readonly Dictionary<Partition, IActorRef> running = [];
        private List<ReplicaActor.Assign> told = [];

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case Take:
                    Sender.Tell(told);
                    told = [];
                    break;
                case string topic:
                    Sender.Tell(begun.Where(replica => replica.Name.Topic == topic).Select(static replica => replica.Topic).ToList());
                    break;
                case ReplicaEnvelope { Message: ReplicaActor.Assign assign }:
                    told.Add(assign);
                    break;
                case ReplicaEnvelope { Message: ReplicaActor.Begin begin }:
                    begun.Add((begin.Partition.Id, begin.Partition.TopicId));
                    running[begin.Partition] = Context.ActorOf(Props.Create(static () => new Replica()));
                    Sender.Tell(new ReplicaActor.Announced(begin.Partition), running[begin.Partition]);
                    break;
                case ReplicaEnvelope { Message: ReplicaActor.Delete delete }:
                    Context.Stop(running[delete.Partition]);
                    break;
            }
        }
    }

    private sealed class Replica : UntypedActor
    {
        protected override void OnReceive(object message)
        {
        }
    }
}
