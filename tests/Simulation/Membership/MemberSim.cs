using ActorBroker.Membership.Bootstrap;
using ActorBroker.Membership.Downing;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using Status = Simulation.Membership.GossipModel.Status;

namespace Simulation.Membership;

/// <summary>One node. It connects the cores as the membership actors do, with the default timeouts.</summary>
internal sealed class MemberSim
{
    private static readonly TimeSpan AcceptablePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    private readonly NodeId[] configured;
    private readonly Dictionary<int, TimeSpan> heardAt = [];
    private PromptDowning downing = null!;
    private DowningProposer proposer = null!;
    private DowningVoter voter = null!;
    private SplitDetector split = null!;
    private BootstrapBallot ballot = null!;
    private BootstrapBallot configuredBallot = null!;
    private List<MemberSim> missed = [];
    private TimeSpan startedAt;
    private TimeSpan? memberAnsweredAt;

    /// <param name="configured">The value of <c>cluster.voters</c>, which is never edited.</param>
    public MemberSim(MembershipWorld world, int index, bool isController, NodeId[] configured)
    {
        World = world;
        Index = index;
        Voters = this.configured = configured;
        Address = new("akka.tcp", "simulation", "host", Id.Value);
        Quorum = isController ? new(this) : null;
    }

    public MembershipWorld World { get; }

    public int Index { get; }

    public NodeId Id => new(Index + 1);

    public Address Address { get; }

    public int Uid { get; private set; }

    public bool IsRunning { get; private set; }

    /// <summary>Gets the voters as far as this node knows them, also across restarts.</summary>
    public NodeId[] Voters { get; private set; }

    /// <summary>Gets null on a node that is only a broker.</summary>
    public QuorumSim? Quorum { get; }

    /// <summary>Gets null while the node waits to join.</summary>
    public GossipModel? Gossip { get; private set; }

    private TimeSpan Now => TimeSpan.FromMilliseconds(World.NowMs);

    private bool HasFoundMember => Now - memberAnsweredAt < TimeSpan.FromSeconds(2);

    private List<MemberSim> BySeniority => Gossip?.Members.OrderBy(node => (node.Quorum is null, Gossip[node]!.Age)).ToList() ?? [];

    private VoterContact Contact => new(AddressesOf(Voters), [.. Gossip!.Members.Except(missed).Select(static node => node.Address)]);

    public void Start()
    {
        (IsRunning, Uid, Gossip, missed, memberAnsweredAt) = (true, World.NextId(), null, [], null);
        downing = new(AddressesOf(Voters), TimeSpan.FromMilliseconds(200));
        proposer = new(downing, new RemovalRule(TimeSpan.FromSeconds(8), AnswerTimeout));
        voter = new();
        split = new(Address, AnswerTimeout);
        ballot = new(Id, Voters, Now);
        configuredBallot = new(Id, configured, Now);
        startedAt = Now;
        heardAt.Clear();
        Quorum?.Start();
    }

    public void Stop()
    {
        World.Trace($"node {Id} exits");
        IsRunning = false;
    }

    public void Tick()
    {
        LearnVoters();
        if (Gossip is null)
        {
            Ping(AddressesOf(Voters.Union(configured)), Asker.Bootstrap);
            BeginIfSupported();
            return;
        }

        Listen();
        if (Gossip?[this]!.Status != Status.Up)
        {
            Leave(Gossip is null ? null : "it is down");
            return;
        }

        Quorum?.Tick(Gossip.IsOldestController(this));
        if (Gossip.Members[0] == this)
        {
            Gossip.ActAsLeader();
        }

        if (downing.IsWaiting || !Gossip.IsAllReachable)
        {
            Ping(proposer.Step(CreateView(), address => Now - heardAt[Gossip[NodeAt(address)]!.Uid], Now, React), Asker.Proposer);
        }

        if (World.NowMs % 1_000 == Index * MembershipWorld.TickMs)
        {
            Watch();
        }
    }

    public void Receive(MemberSim from, object message)
    {
        if (Gossip?[from] is { Status: Status.Removed } quarantined && quarantined.Uid == from.Uid)
        {
            return;
        }

        switch (message)
        {
            case JournalRequest request:
                Quorum!.Receive(from, request);
                break;
            case JournalReply reply:
                Quorum!.Receive(reply);
                break;
            case Question question:
                OnQuestion(from, question);
                break;
            case Response { To: Asker.Bootstrap } response:
                OnResponse(from, response);
                break;
            case Response { To: Asker.Proposer }:
                downing.HasAnswered(from.Address, Now);
                foreach (var subject in proposer.Subjects)
                {
                    var isSenior = BySeniority.IndexOf(this) < BySeniority.IndexOf(NodeAt(subject.Address));
                    World.Send(this, from, new DowningRequest(Uid, subject, isSenior, proposer.IsHearsay(subject)));
                }

                break;
            case Response { IsMember: true }:
                World.Send(this, from, new LinkQuery());
                break;
            case JoinBlocked blocked:
                split.OnJoinerBlocked(AddressesOf([blocked.From])[0], Now);
                break;
            case LinkQuery:
                World.Send(this, from, new LinkReport([.. missed.Select(static node => node.Address)]));
                break;
            case LinkReport report:
                voter.OnReport(from.Address, report.Missed, Now);
                break;
            case DowningRequest request:
                Vote(from, request);
                break;
            case DowningResponse vote:
                proposer.OnVote(from.Address, vote, Now);
                break;
        }
    }

    private List<Address> AddressesOf(IEnumerable<NodeId> ids) => [.. ids.Select(id => World.Nodes[id.Value - 1].Address)];

    private MemberSim NodeAt(Address address) => World.Nodes[address.Port!.Value - 1];

    private UniqueAddress IncarnationOf(MemberSim member) => new(member.Address, Gossip![member]!.Uid);

    private void Ping(IEnumerable<Address> addresses, Asker asker)
    {
        foreach (var address in addresses.Where(address => address != Address))
        {
            World.Send(this, NodeAt(address), new Question(asker, Uid));
        }
    }

    /// <summary>A controller node reads its journal, and a broker asks the controller.</summary>
    private void LearnVoters()
    {
        var source = Quorum ?? Gossip?.Members.Find(node => node.Quorum?.IsServing == true && World.AreConnected(this, node))?.Quorum;
        if (source?.Outline.Voters?.Voters.Select(static one => one.Node) is { } current && !current.SequenceEqual(Voters))
        {
            Voters = [.. current];
            proposer.SetVoters([.. AddressesOf(Voters)]);
            ballot = new(Id, Voters, Now);
        }
    }

    /// <summary>Models heartbeats, gossip, the probe of an exited process, and quarantine notices.</summary>
    private void Listen()
    {
        var gossip = Gossip!;
        foreach (var node in gossip.Members.Where(node => node != this))
        {
            var uid = gossip[node]!.Uid;
            var isThere = World.AreConnected(this, node) && node.Uid == uid && node.Gossip?.Cluster == gossip.Cluster;
            heardAt.TryAdd(uid, Now);
            if (!node.IsRunning && !World.IsCut(this, node))
            {
                downing.HasEnded(IncarnationOf(node));
            }
            else if (isThere && node.Gossip![this] is { } own && (own.Status == Status.Removed || own.Uid != Uid)
                && own.Age >= gossip[this]!.Age)
            {
                if (split.OnQuarantinedBy(node.Address, Contact, Now))
                {
                    Leave($"node {node.Id} has expelled it");
                    return;
                }
            }
            else if (isThere)
            {
                heardAt[uid] = Now;
                if (World.Random.Next(2) == 0)
                {
                    gossip.Merge(node.Gossip!);
                }
            }
        }

        missed = gossip.Members.FindAll(node => node != this && IsMissed(node));
        gossip.Observe(this, missed.ConvertAll(node => gossip[node]!.Uid));

        bool IsMissed(MemberSim node) => (!heardAt.TryAdd(gossip[node]!.Uid, Now) && Now - heardAt[gossip[node]!.Uid] > AcceptablePause)
            || (downing.IsWaiting && downing.IsKnownToHaveEnded(IncarnationOf(node)));
    }

    private MembershipView CreateView()
    {
        var unreachable = Gossip!.Members.FindAll(Gossip.IsUnreachable);
        return new(
            [.. Gossip.Members.Select(IncarnationOf)], [.. unreachable.Select(IncarnationOf)],
            [.. unreachable.Except(missed).Select(IncarnationOf)], Address,
            Gossip.Members.Except(unreachable.Except([this])).First() == this || BySeniority[0] == this);
    }

    private void React(UniqueAddress member, Reaction reaction)
    {
        if (reaction is Reaction.Remove or Reaction.Leave)
        {
            var node = reaction == Reaction.Remove ? NodeAt(member.Address) : this;
            World.Trace($"node {Id} downs node {node.Id}");
            World.OnRemoved(node);
            Gossip!.Set(node, Gossip[node]! with { Status = Status.Down });
        }
    }

    private void Vote(MemberSim accuser, DowningRequest request)
    {
        var view = new VoterView(
            new(Address, Uid), [.. BySeniority.Select(IncarnationOf)], [.. missed.Select(static node => node.Address)],
            address => Gossip?[NodeAt(address)]?.Status == Status.Up);
        List<(Address Node, bool HasResponded)> due = [];
        if (voter.Vote(accuser.Address, request, view, Now, due) is { } isGranted)
        {
            World.Send(this, accuser, new DowningResponse(request.Subject, isGranted));
        }

        foreach (var node in due.Select(ping => NodeAt(ping.Node)))
        {
            Ping([node.Address], Asker.Voter);
            if (!node.IsRunning && !World.IsCut(this, node))
            {
                voter.OnRefused(node.Address, Now);
            }
        }
    }

    private void Watch()
    {
        if (split.OnTick(Contact, Now))
        {
            Leave("no majority responds since a voter has expelled it");
        }
        else if (split.IsObstructing(Contact, Now) && BySeniority[0] == this)
        {
            Leave("it obstructs the controller");
        }
        else if (split.NeedsPings(Contact))
        {
            Ping(AddressesOf(Voters), Asker.Bootstrap);
        }
        else if (BySeniority[0] == this)
        {
            foreach (var absent in AddressesOf(Voters).Select(NodeAt).Where(node => !IsListed(node)))
            {
                World.Send(this, absent, new Response(Asker.Bootstrap, IsMember: true, NodeId.None));
            }
        }
    }

    private bool IsListed(MemberSim node) => Gossip?[node]?.Status < Status.Removed;

    private void OnQuestion(MemberSim from, Question question)
    {
        var isEarlierListed = IsListed(from) && Gossip![from]!.Uid != question.Uid;
        if (isEarlierListed)
        {
            downing.HasEnded(IncarnationOf(from));
        }

        if (Gossip is not null && (isEarlierListed || !IsListed(from)))
        {
            downing.OnJoinerSeen(from.Address, Now);
        }

        var supported = Gossip is null && !HasFoundMember ? ballot.CastVote(Now) : NodeId.None;
        World.Send(this, from, new Response(question.From, Gossip is not null, supported));
    }

    private void OnResponse(MemberSim from, Response response)
    {
        ballot.OnSupport(from.Id, response.Supports, Now);
        configuredBallot.OnSupport(from.Id, response.Supports, Now);
        if (!response.IsMember)
        {
            split.OnJoinerResponded(from.Address, Now);
            return;
        }

        memberAnsweredAt = Now - startedAt < BootstrapBallot.NonVoterTimeout || Voters.Contains(from.Id) ? Now : memberAnsweredAt;
        if (Gossip is not null)
        {
            Leave(split.OnMemberResponded(from.Address, IsListed(from), Contact, Now) ? $"node {from.Id} is in another cluster" : null);
        }
        else if (from.Gossip is { IsAllReachable: true } theirs && !from.IsListed(this))
        {
            var blocking = theirs.Members.FindAll(member => !World.AreConnected(this, member));
            blocking.ForEach(member => World.Send(from, member, new JoinBlocked(Id, [member.Id])));
            if (blocking is [])
            {
                Join(theirs);
            }
        }
    }

    private void BeginIfSupported()
    {
        var isSupported = ballot.Begins(Now) || (ballot.Supported(Now) == Id && configuredBallot.Begins(Now));
        if (isSupported && !HasFoundMember)
        {
            Join(new(World.Nodes, World.NextId()));
        }
    }

    private void Join(GossipModel theirs)
    {
        World.Trace($"node {Id} joins cluster {theirs.Cluster}");
        theirs.Set(this, new(Uid, World.NextId(), Status.Up));
        Gossip = new(World.Nodes, theirs.Cluster);
        Gossip.Merge(theirs);

        // A node is up only when all members have seen it.
        theirs.Members.FindAll(member => member.Gossip?.Cluster == theirs.Cluster).ForEach(member => member.Gossip!.Merge(theirs));
    }

    /// <summary>Starts a new incarnation, if there is a reason.</summary>
    private void Leave(string? reason)
    {
        if (reason is not null)
        {
            World.Trace($"node {Id} restarts: {reason}");
            World.OnRemoved(this);
            Start();
        }
    }

    private enum Asker
    {
        Bootstrap,
        Proposer,
        Voter,
    }

    private sealed record Question(Asker From, int Uid);

    private sealed record Response(Asker To, bool IsMember, NodeId Supports);
}
