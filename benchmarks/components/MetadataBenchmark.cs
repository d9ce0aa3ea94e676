using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Hosting;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using Akka.Actor;

namespace ActorBroker.Benchmarks;

/// <summary>
/// A broker of three is lost that has a replica of each of 10,000 partitions: the CPU time of the controller's decision, and of the replica manager of one that stays with
/// what was decided, up to the last message for its replicas. These are counted, and do not run.
/// </summary>
internal static class MetadataBenchmark
{
    private const int Rounds = 5;
    private const int Brokers = 3;
    private const int Topics = 100;
    private const int PartitionsOfTopic = 100;

    private static readonly NodeId Lost = new(1);
    private static readonly NodeId Staying = new(2);

    public static int Run()
    {
        var root = Directory.CreateTempSubdirectory("metadata-benchmark-");
        using var logs = LogManager.Open(new LogManagerOptions { Directories = [root.FullName], NodeId = Staying, ConfigOf = static _ => LogConfig.Default });
        var system = ActorSystem.Create("bench");
        var controller = new Controller();
        controller.Fill();
        var before = controller.Image;
        var messages = 0;
        var decided = Figures.Measure(Rounds, () => controller.Lose(before));
        var told = Figures.Measure(Rounds, () => Tell(system, logs, before, controller.Image, controller.Events, out messages));
        Console.WriteLine($"one broker of {Brokers} is lost, {before.PartitionCount} partitions on each: {controller.Events.Length} events, {messages} messages to replicas of one that stays");
        Figures.Report("the controller decides", "ms of CPU", decided);
        Figures.Report("a replica manager tells", "ms of CPU", told);
        system.Terminate().Wait();
        root.Delete(recursive: true);
        return 0;
    }

    public static double Tell(ActorSystem system, LogManager logs, ClusterImage before, ClusterImage after, ImmutableArray<MetadataEvent> events, out int messages)
    {
        var region = system.ActorOf(Props.Create(static () => new Region()));
        var cluster = new ClusterState("bench", before);
        var settings = new ReplicaSettings(Staying, static (_, _) => TopicConfig.From(new Dictionary<string, string>(), new Dictionary<string, string>()), TimeSpan.FromHours(1), TimeProvider.System)
        {
            Region = region,
        };
        var manager = system.ActorOf(Props.Create(() => new ReplicaManagerActor(settings, cluster, new LocalPartitions(), logs)));
        Settle(manager);
        var begun = region.Ask<int>("count").Result;
        var start = Environment.CpuUsage.TotalTime;
        cluster.Image = after;
        manager.Tell(new MetadataChanged(after, events), ActorRefs.NoSender);
        Settle(manager);
        var used = (Environment.CpuUsage.TotalTime - start).TotalMilliseconds;
        messages = region.Ask<int>("count").Result - begun;
        manager.GracefulStop(TimeSpan.FromSeconds(10)).Wait();
        return used;
    }

    /// <summary>Answered after everything that was told before.</summary>
    private static void Settle(IActorRef manager) => manager.Ask(new ReplicaManagerActor.WhenServing([]), TimeSpan.FromMinutes(5)).Wait();

    /// <summary>Counts what it gets for replicas.</summary>
    private sealed class Region : UntypedActor
    {
        private int count;

        protected override void OnReceive(object message)
        {
            if (message is "count")
            {
                Sender.Tell(count);
            }
            else
            {
                count++;
            }
        }
    }

    private sealed class Controller
    {
        private readonly ControllerCore core = new(new ControllerOptions(1, Brokers, static (_, _) => null, static (_, _) => null));

        private ControllerState state;

        public Controller() => state = core.Begin(ClusterImage.Empty);

        public ClusterImage Image => state.Image;

        public ImmutableArray<MetadataEvent> Events { get; private set; } = [];

        public void Fill()
        {
            for (var id = 1; id <= Brokers; id++)
            {
                Do(new RegisterBroker(new NodeId(id), Guid.NewGuid(), [], null));
                Do(new BrokerHeartbeat(new NodeId(id), Image.Brokers[new NodeId(id)].Epoch, Image.Version, false, false, []));
            }

            Do(new CreateTopics([.. Enumerable.Range(0, Topics).Select(static number => new NewTopic(
                $"topic-{number}",
                TopicId.NewRandom(),
                PartitionsOfTopic,
                Brokers,
                ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty,
                ImmutableSortedDictionary<string, string?>.Empty))], false));
        }

        public double Lose(ClusterImage before)
        {
            state = core.Begin(before);
            var start = Environment.CpuUsage.TotalTime;
            Do(new FenceBroker(Lost, before.Brokers[Lost].Epoch, "lost"));
            return (Environment.CpuUsage.TotalTime - start).TotalMilliseconds;
        }

        private void Do(ControllerCommand command)
        {
            var decision = core.Decide(state, command, MonotonicTime.Zero);
            Events = decision.Events;
            state = decision.After;
        }
    }
}
