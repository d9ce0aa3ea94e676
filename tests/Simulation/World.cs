using System.Collections.Immutable;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;

namespace Simulation;

/// <summary>A law was broken. The message says which and how.</summary>
public sealed class LawBrokenException(string message) : Exception(message);

/// <summary>Which members the groups of a run have.</summary>
public enum GroupsShape
{
    /// <summary>Consumers of the classic protocol.</summary>
    Classic,

    /// <summary>Consumers of the new protocol (KIP-848), and some that change from the one to the other.</summary>
    Consumer,

    /// <summary>Members of a share group (KIP-932).</summary>
    Share,
}

/// <summary>What a run is like; all of it follows from the seed.</summary>
/// <param name="NodeCount">Nodes; the first three are controllers too.</param>
/// <param name="Partitions">Of the one topic, each with three replicas.</param>
/// <param name="GroupCommit">Whether nodes sync before they acknowledge.</param>
/// <param name="Groups">Which members its groups have.</param>
/// <param name="Transactions">The cluster's <c>transaction.version</c>; null when there are no transactional producers, so that all steps are for the others.</param>
public sealed record Shape(int Seed, int NodeCount, int Partitions, bool GroupCommit, TransactionVersion? Transactions, GroupsShape Groups)
{
    /// <summary>Gets the topics' <c>min.insync.replicas</c>. With 1, the topics have no settings.</summary>
    public int MinIsr { get; init; }

    /// <summary>Gets whether the client's topic is deleted and undeleted during the faults.</summary>
    public bool DeletesTopic => Seed % 5 == 3;

    /// <summary>Gets the id of the node that uses the other flush mode, or 0.</summary>
    public int OtherModeNode { get; init; }

    public static Shape Of(int seed)
    {
        var random = new Random(seed);
        return new Shape(seed, random.Next(3, 6), random.Next(1, 4), random.Next(2) == 0, random.Next(4) switch
        {
            0 => TransactionVersion.Classic,
            1 => TransactionVersion.EpochBump,
            _ => null,
        }, (GroupsShape)random.Next(3))
        {
            MinIsr = random.Next(1, 3),
            OtherModeNode = random.Next(2) * random.Next(1, 4),
        };
    }
}

/// <summary>
/// A cluster of the pure cores in one thread: virtual time, one queue of events, one seeded source of chance. The same seed gives the same run.
/// </summary>
public sealed class World
{
    private const int MaxStepsAtOnce = 100_000;

    private readonly PriorityQueue<Action, (long At, long Order)> queue = new();
    private readonly Action<string>? trace;
    private long order;
    private int stepsAtOnce;
    private long lastRecordId;

    public World(Shape shape, Action<string>? trace = null)
    {
        Shape = shape;
        this.trace = trace;
        Random = new Random(shape.Seed ^ 0x5EED);
        Network = new Network(this);
        Checks = new Checks(this);
        Nodes = [.. Enumerable.Range(1, shape.NodeCount).Select(id => new SimNode(this, new NodeId(id)))];
        Topics = new SimTopics(this);
        Consumers = new SimConsumers(this);
        GroupLaws = new GroupLaws(this);
        Producers = new SimProducers(this);
        TransactionLaws = new TransactionLaws(this);
        ShareStateLaws = new ShareStateLaws(this);
        SharingLaws = new SharingLaws(this);
        Client = new Client(this);
        Faults = new Faults(this);
        Sickness = new Sickness(this);
        Progress = new Progress(this);
        Drill = new Drill(this);
        Undeletion = new SimUndeletion(this);
    }

    /// <summary>An image without anything, whose topics have the same order in each process: hashes of strings do not.</summary>
    public static ClusterImage NoImage { get; } = ClusterImage.Empty with { Topics = ImmutableDictionary.Create<string, TopicImage>(new NameComparer()) };

    public Shape Shape { get; }

    public Random Random { get; }

    public Network Network { get; }

    public Checks Checks { get; }

    public ImmutableArray<SimNode> Nodes { get; }

    public SimTopics Topics { get; }

    public GroupLaws GroupLaws { get; }

    public TransactionLaws TransactionLaws { get; }

    public ShareStateLaws ShareStateLaws { get; }

    public SharingLaws SharingLaws { get; }

    public Client Client { get; }

    public SimConsumers Consumers { get; }

    public SimProducers Producers { get; }

    public Faults Faults { get; }

    public Progress Progress { get; }

    /// <summary>
    /// Gets how long an elected replica waits for a second candidate. Random faults can keep that candidate away for any time, and
    /// only a drill bounds the pauses.
    /// </summary>
    public long CandidateTimeoutMs { get; private set; } = long.MaxValue;

    internal Sickness Sickness { get; }

    public Drill Drill { get; }

    public SimUndeletion Undeletion { get; }

    /// <summary>Whether the trace has every step of the replicas.</summary>
    public bool IsFine { get; init; }

    /// <summary>Milliseconds since the beginning.</summary>
    public long Now { get; private set; }

    /// <summary>Events handled so far.</summary>
    public long Steps { get; private set; }

    /// <summary>The nodes that keep the metadata journal.</summary>
    public ImmutableArray<NodeId> Voters { get; } = [new(1), new(2), new(3)];

    /// <summary>The events of each batch of the metadata journal; a batch is fully named by its epoch and offset.</summary>
    public Dictionary<(ControllerEpoch Epoch, Offset Offset), ImmutableArray<MetadataEvent>> Batches { get; } = [];

    /// <summary>The controller of the newest epoch so far: whom brokers talk to.</summary>
    public NodeId ControllerHint { get; private set; } = new(1);

    private ControllerEpoch ControllerEpoch { get; set; }

    public SimNode this[NodeId id] => Nodes[id.Value - 1];

    public int Between(int low, int high) => Random.Next(low, high + 1);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Random.NextBytes(bytes);
        return new Guid(bytes);
    }

    /// <summary>For a record: it comes once in a run.</summary>
    public long NewRecordId() => ++lastRecordId;

    public RequestToken NewToken() => new(NewRecordId());

    public void At(long delayMs, Action action) => queue.Enqueue(action, (Now + delayMs, order++));

    public void Trace(string text) => trace?.Invoke($"{Now,8} {text}");

    /// <summary>What is only wanted with <see cref="IsFine"/>.</summary>
    public void TraceFine(Func<string> text)
    {
        if (IsFine)
        {
            Trace(text());
        }
    }

    /// <summary>Starts everything, and runs that many events with faults; then heals and demands that all is well again.</summary>
    /// <exception cref="LawBrokenException">A law was broken.</exception>
    public void Run(long steps)
    {
        Start();
        At(2_000, Faults.Begin);
        Undeletion.Begin();
        // Faults that began after Finish would never stop.
        Advance(() => Steps < steps || Now <= 2_000);
        Finish();
    }

    /// <summary>Runs the seed's <see cref="Drill"/> instead of random faults.</summary>
    /// <exception cref="LawBrokenException">A law was broken, or a pause was too long.</exception>
    public void RunDrill()
    {
        CandidateTimeoutMs = 2_000;
        Start();
        Drill.Run();
        Finish();
    }

    private void Start()
    {
        foreach (var node in Nodes)
        {
            node.Start();
        }

        At(0, ElectSomebody);
        Client.Begin();
        Topics.Begin();
        Consumers.Begin();
        Producers.Begin();
    }

    private void Finish()
    {
        Faults.HealAll();
        Producers.OnHealed();
        Topics.OnHealed();
        AwaitWhole();
        Client.Stop();
        Consumers.Stop();
        var quiet = Now + 3_000;
        // A leader that was moved in the last moment takes a while to coordinate.
        Advance(() => Now < quiet || (Now < quiet + 10_000 && !(GroupLaws.AreStable() && TransactionLaws.AreDecided() && SharingLaws.AreDone(but: 0))));
        Checks.CheckTheEnd();
        GroupLaws.CheckTheEnd();
        TransactionLaws.CheckTheEnd();
        SharingLaws.CheckTheEnd();
    }

    /// <summary>What was on its way when all was healed may still change something: whole is what stays whole for a while.</summary>
    private void AwaitWhole()
    {
        var calm = Now + 60_000;
        var since = Now;
        Advance(() =>
        {
            since = Checks.IsWhole() && GroupLaws.AreStable() && Producers.AreDone && TransactionLaws.AreDecided() && SharingLaws.AreDone(but: 100) ? since : Now;
            return Now < calm && Now - since < 5_000;
        });
    }

    /// <summary>A controller serves. One that stood still may say so long after its successor.</summary>
    public void OnServing(NodeId node, ControllerEpoch epoch)
    {
        if (epoch > ControllerEpoch)
        {
            (ControllerHint, ControllerEpoch) = (node, epoch);
        }
    }

    /// <summary>Stands in for the cluster singleton, which may be started late, twice, or where it was not wanted.</summary>
    private void ElectSomebody()
    {
        var members = Nodes.Where(node => node.IsUp && node != Drill.Unreachable).ToList();
        var serving = members.Where(node => node.Controller is { IsServing: true }).ToList();
        var trying = members.Any(node => node.Controller is not null);
        // Each rival restarts the wait for a missing voter, so rivals would leave a drill's pauses without a bound.
        if ((serving.Count == 0 && (!trying || (Faults.HasBegun && Chance(0.2)))) || Chance(Faults.IsActive ? 0.02 : 0))
        {
            var candidates = Voters.Select(id => this[id]).Where(node => members.Contains(node) && node.Controller is null).ToList();
            if (candidates.Count > 0)
            {
                candidates[Random.Next(candidates.Count)].StartController();
            }
        }

        At(Between(100, 500), ElectSomebody);
    }

    public void Advance(Func<bool> goesOn)
    {
        while (goesOn() && queue.TryDequeue(out var action, out var key))
        {
            stepsAtOnce = key.At > Now ? 0 : stepsAtOnce + 1;
            Now = Math.Max(Now, key.At);
            Steps++;
            action();
            if (stepsAtOnce > MaxStepsAtOnce)
            {
                throw new LawBrokenException($"more than {MaxStepsAtOnce} steps in one millisecond: something is done over and over");
            }
        }
    }

    private sealed class NameComparer : IEqualityComparer<string>
    {
        public bool Equals(string? left, string? right) => left == right;

        public int GetHashCode(string name) => name.Aggregate(0, static (hash, letter) => unchecked((hash * 31) + letter));
    }
}
