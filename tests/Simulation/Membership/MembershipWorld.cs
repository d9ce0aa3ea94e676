using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;

namespace Simulation.Membership;

/// <summary>
/// Runs the membership cores and the metadata quorum on three to seven nodes. Each round changes the voters, and then applies one pattern
/// of cuts and exits until the cluster has settled.
/// </summary>
internal sealed class MembershipWorld(int seed, Action<string>? trace = null)
{
    public const int TickMs = 100;

    private const int Rounds = 3;
    private const int MaxSettlingMs = 60_000;
    private const int MaxBlipMs = 5_000;

    /// <summary>The time for which TCP may still back off after a link has healed.</summary>
    private const int MaxBackoffMs = 700;

    private readonly Dictionary<(int, int), long> cutUntilMs = [];
    private readonly Queue<(MemberSim From, MemberSim To, object Message)> messages = [];
    private readonly HashSet<MemberSim> removed = [];
    private double delayChance;
    private int ids;

    public Random Random { get; } = new(seed);

    public List<MemberSim> Nodes { get; } = [];

    public long NowMs { get; private set; }

    public long CommittedAtMs { get; set; }

    /// <summary>Gets or sets the voters of the latest committed change.</summary>
    public VoterSet? Voters { get; set; }

    public int Removals { get; private set; }

    public int VoterChanges { get; private set; }

    private IEnumerable<MemberSim> Running => Nodes.Where(static node => node.IsRunning);

    private MemberSim? Controller => Nodes.Find(static node => node.IsRunning && node.Quorum?.IsServing == true);

    public void Run()
    {
        var count = Random.Next(3, 8);
        var controllers = Math.Min(count, Random.Next(3, 6));
        NodeId[] founders = [.. Enumerable.Range(1, controllers == 5 && Random.Next(2) == 0 ? 5 : 3).Select(static id => new NodeId(id))];
        delayChance = Random.Next(3) * 0.1;
        Nodes.AddRange(Enumerable.Range(0, count).Select(index => new MemberSim(this, index, index < controllers, founders)));
        Nodes.ForEach(static node => node.Start());
        AwaitHealthy();
        for (var round = 0; round < Rounds; round++)
        {
            ChangeVoters();
            removed.Clear();
            if (Random.Next(5) == 0)
            {
                Blip();
            }
            else
            {
                Disturb();
            }
        }
    }

    public int NextId() => ++ids;

    public void Trace(string text) => trace?.Invoke($"{NowMs}: {text}");

    /// <summary>A connection needs both directions, so a one-way cut is the same as any other.</summary>
    public bool IsCut(MemberSim one, MemberSim other) => cutUntilMs.GetValueOrDefault(LinkOf(one, other)) > NowMs;

    public bool AreConnected(MemberSim one, MemberSim other) => one.IsRunning && other.IsRunning && !IsCut(one, other);

    public void Send(MemberSim from, MemberSim to, object message) => messages.Enqueue((from, to, message));

    public void OnRemoved(MemberSim node) => Removals += node.IsRunning && removed.Add(node) ? 1 : 0;

    private static void Require(bool condition, string violation)
    {
        if (!condition)
        {
            throw new LawBrokenException($"membership: {violation}");
        }
    }

    private static (int, int) LinkOf(MemberSim one, MemberSim other) =>
        (Math.Min(one.Index, other.Index), Math.Max(one.Index, other.Index));

    private MemberSim Choose(IEnumerable<MemberSim> nodes) => nodes.MinBy(_ => Random.Next())!;

    /// <summary>Adds and removes voters. A former voter keeps running as a controller node, or is stopped permanently.</summary>
    private void ChangeVoters()
    {
        for (var changes = Random.Next(4); changes > 0; changes--)
        {
            var node = Choose(Running.Where(static node => node.Quorum is not null));
            var (before, isVoter) = (Voters!, Voters!.Find(node.Id) is not null);
            if (isVoter && before.Voters.Length <= 3 && Random.Next(4) > 0)
            {
                continue;
            }

            if (Controller?.Quorum!.TryChangeVoter(node.Quorum!.Replica, isVoter: !isVoter) != true)
            {
                continue;
            }

            Await("the change of the voters is not committed", () => !before.Equals(Voters));
            VoterChanges++;
            if (isVoter && Random.Next(2) == 0)
            {
                node.Stop();
            }

            AwaitHealthy();
        }
    }

    private void Blip()
    {
        var (node, durationMs) = (Choose(Running), Random.Next(MaxBlipMs + 1));
        Trace($"node {node.Id} is silent for {durationMs} ms");
        Cut(node, Nodes, () => NowMs + durationMs + Random.Next(MaxBackoffMs));
        var endMs = NowMs + durationMs + MaxBackoffMs;
        Await("the cluster has not recovered from a blip", () => NowMs > endMs && IsHealthy());
        Require(removed.Count == 0, "a blip has removed a node");
    }

    private void Disturb()
    {
        List<MemberSim> present = [.. Running];
        for (var faults = Random.Next(1, 4); faults > 0; faults--)
        {
            var node = Choose(present);
            switch (Random.Next(8))
            {
                case 0:
                    node.Stop();
                    break;
                case 1:
                    Cut(node, present, static () => long.MaxValue);
                    break;
                case < 5:
                    Cut(node, present.Where(_ => Random.Next(2) == 0), static () => long.MaxValue);
                    break;
                default:
                    Cut(node, [Choose(present)], static () => long.MaxValue);
                    break;
            }
        }

        Trace($"the voters are {Voters}, and the members {string.Join(' ', present.Select(static node => node.Id))}");
        var (laws, sinceMs) = (new MembershipLaws(this), NowMs);
        Await(
            "a connected majority of the voters has no controller, or its members do not reach each other",
            () => NowMs - sinceMs > 12_000 && (!laws.HasConnectedMajority || IsSettled()));
        removed.UnionWith(laws.HasConnectedMajority ? Running.Except(Controller!.Gossip!.Members) : []);
        Require(laws.AreFair(removed), $"a worse node has stayed than one of {string.Join(", ", removed.Select(one => one.Id))}");

        Trace("all faults end");
        foreach (var link in cutUntilMs.Keys.Where(link => cutUntilMs[link] > NowMs).ToList())
        {
            cutUntilMs[link] = NowMs + Random.Next(MaxBackoffMs);
        }

        present.FindAll(static node => !node.IsRunning).ForEach(static node => node.Start());
        AwaitHealthy();
    }

    private void Cut(MemberSim node, IEnumerable<MemberSim> peers, Func<long> endMs)
    {
        foreach (var peer in peers.Where(peer => peer != node))
        {
            Trace($"cut {node.Id}-{peer.Id}");
            cutUntilMs[LinkOf(node, peer)] = endMs();
        }
    }

    private bool IsSettled() => NowMs - CommittedAtMs < 1_000 && Controller?.Gossip is { } gossip
        && gossip.Members.All(one => one.Gossip?.IsEqualTo(gossip) == true && gossip.Members.All(other => AreConnected(one, other)));

    private bool IsHealthy() => IsSettled() && Controller!.Gossip!.Members.Count == Running.Count()
        && Running.All(node => node.Gossip!.IsAllReachable && node.Voters.SequenceEqual(Voters!.Voters.Select(static voter => voter.Node)));

    private void AwaitHealthy() => Await("the cluster is not whole, although it has no fault", IsHealthy);

    private void Await(string violation, Func<bool> condition)
    {
        for (var endMs = NowMs + MaxSettlingMs; !condition(); NowMs += TickMs)
        {
            Require(NowMs < endMs, violation);
            foreach (var node in Running.OrderBy(_ => Random.Next()).ToList())
            {
                node.Tick();
            }

            Deliver();
        }
    }

    /// <summary>Delivers the messages and their responses. A delayed message holds back the later ones of its connection.</summary>
    private void Deliver()
    {
        List<(MemberSim From, MemberSim To, object Message)> delayed = [];
        while (messages.TryDequeue(out var next))
        {
            if (Random.NextDouble() < delayChance / 4 || delayed.Exists(earlier => earlier.From == next.From && earlier.To == next.To))
            {
                delayed.Add(next);
            }
            else if (AreConnected(next.From, next.To))
            {
                next.To.Receive(next.From, next.Message);
            }
        }

        delayed.ForEach(messages.Enqueue);
    }
}
