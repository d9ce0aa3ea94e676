using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Microsoft.Extensions.Logging;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>
/// Brings this node into its cluster: joins where a voter is a member, or begins the cluster when <see cref="BootstrapBallot"/> says so.
/// Akka's own seed nodes cannot begin without the first of them, which may be the one that died.
/// It joins only when it reaches every member (<see cref="JoinGateActor"/>).
/// A member that has lost the majority of the voters leaves only when <see cref="SplitDetector"/> says so.
/// </summary>
public sealed class BootstrapActor : HandlerActor, IWithTimers
{
    /// <summary>The actor's name at the top of the user guardian.</summary>
    public const string Name = "bootstrap";

    /// <summary>Up to so many other voters are asked at the intervals below; more of them less often, since all ask all.</summary>
    private const int FewVoters = 4;

    /// <summary>Voters are asked twice within <see cref="BootstrapBallot.Hearing"/>, however many they are.</summary>
    private const int MostSlowdown = 5;

    private static readonly TimeSpan LookingInterval = TimeSpan.FromMilliseconds(100);
    /// <summary>Nodes that are started together find each other within their first moments.</summary>
    private static readonly TimeSpan FirstLookingInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan FirstMoments = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan JoiningLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WaitingLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WatchingInterval = TimeSpan.FromSeconds(1);

    /// <summary>Covers two invitations.</summary>
    private static readonly TimeSpan InvitationLimit = TimeSpan.FromMilliseconds(2_500);

    private readonly AkkaCluster cluster = AkkaCluster.Get(Context.System);
    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly NodeId self;
    private readonly IReadOnlyList<VoterOptions> configured;

    /// <summary>Lets a corrected list form the cluster if this node's journal names outdated voters. Null for a list of one.</summary>
    private readonly BootstrapBallot? configuredBallot;
    private readonly ClusterVoters known = ClusterVoters.Of(Context.System);
    private readonly IActorRef joinGate;
    private readonly List<IActorRef> awaitingJoin = [];

    /// <summary>Longer than a voter that has heard a question takes to answer.</summary>
    private readonly TimeSpan silenceLimit;
    private readonly TimeProvider time;
    private readonly long startedAt;
    private readonly SplitDetector split;
    private IReadOnlyList<VoterOptions> voters;
    private BootstrapBallot ballot;
    private TimeSpan? joiningSince;
    private TimeSpan? earlierSince;
    private TimeSpan? memberAnsweredAt;
    private bool hasSaidWaiting;

    public BootstrapActor(NodeId self, IReadOnlyList<VoterOptions> voters, MembershipOptions membership, TimeProvider time)
    {
        this.self = self;
        (configured, this.voters) = (voters, known.Current ?? voters);
        silenceLimit = TimeSpan.FromMilliseconds(membership.AnswerTimeoutMs);
        split = new(cluster.SelfAddress, silenceLimit);
        this.time = time;
        startedAt = time.GetTimestamp();
        ballot = new BootstrapBallot(self, this.voters.Select(static voter => voter.Id), TimeSpan.Zero);
        configuredBallot = voters.Count > 1 ? new BootstrapBallot(self, voters.Select(static voter => voter.Id), TimeSpan.Zero) : null;
        var (incarnation, timeout) = (cluster.SelfUniqueAddress, silenceLimit);
        joinGate = Context.ActorOf(ActorProps.Of(() => new JoinGateActor(self, incarnation, timeout, time)), "gate");
        var downingVoter = Context.ActorOf(ActorProps.Of(() => new DowningVoterActor(self, time)), "voter");
        Receive<BootstrapQuestion>(OnQuestion);
        Receive<BootstrapAnswer>(OnAnswer);
        Receive<Tick>(_ => OnTick());
        Receive<Begun>(_ => Invite());
        Receive<ThisActorSystemQuarantinedEvent>(OnQuarantined);
        Receive<AssociationErrorEvent>(OnAssociationError);
        Receive<DowningRequest>(downingVoter.Forward);
        Receive<LinkQuery>(_ => Sender.Tell(new LinkReport([.. DowningVoterActor.FindMissed(cluster)]), Self));
        Receive<MemberListRequest>(_ => OnMemberListRequest());
        Receive<JoinGateActor.Passed>(passed => JoinAt(passed.Contact, passed.Address));
        Receive<JoinBlocked>(OnJoinBlocked);
        Receive<Relay>(relay => relay.Target?.Tell(relay.Report, Self));
        Receive<WhenJoining>(_ => OnWhenJoining());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>
    /// Gets whether this node's journal is new or restored. If it names only one voter, the cluster may have grown since, so the node
    /// waits for an invitation before it forms a cluster alone.
    /// </summary>
    internal bool MayBeOutdated { get; init; }

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    private bool IsMember => cluster.SelfMember.Status is MemberStatus.Up or MemberStatus.WeaklyUp;

    /// <summary>Neither a member, nor one that leaves or was downed: that one joins nothing any more.</summary>
    private bool IsOutside => !cluster.IsTerminated && cluster.SelfMember.Status is (MemberStatus.Joining or MemberStatus.Removed);

    private bool IsJoining => joiningSince is { } since && Now - since < JoiningLimit;

    private bool HasFoundMember => memberAnsweredAt is { } at && Now - at < JoiningLimit;

    private TimeSpan TickInterval => IsMember
        ? WatchingInterval
        : (Now < FirstMoments ? FirstLookingInterval : LookingInterval) * Math.Clamp((voters.Count - 1.0) / FewVoters, 1, MostSlowdown);

    /// <summary>Published on the event stream: a node that is not a member is looking for the cluster.</summary>
    internal sealed record JoinerSeen(Address Address);

    /// <summary>Requests <see cref="Done"/> as soon as this node has started to join a cluster.</summary>
    internal sealed record WhenJoining;

    private sealed record Relay(ActorSelection? Target, JoinBlocked Report);

    /// <summary>This node began the cluster and is its first member.</summary>
    private sealed record Begun
    {
        public static Begun Instance { get; } = new();
    }

    private sealed record Tick
    {
        public static Tick Instance { get; } = new();
    }

    /// <summary>Selects the bootstrap actor of a node.</summary>
    internal static ActorSelection At(IActorContext context, Address node) =>
        context.ActorSelection(new RootActorPath(node) / "user" / Name);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        OnTick();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnQuestion(BootstrapQuestion question)
    {
        var asker = Sender.Path.Address;
        var hasEarlier = cluster.State.Members.Any(member => member.Address == asker && member.UniqueAddress.Uid != question.Uid);
        if (hasEarlier)
        {
            Context.System.EventStream.Publish(new IncarnationSeen(new UniqueAddress(asker, question.Uid)));
        }

        if (IsMember && (hasEarlier || !HasMemberAt(asker)))
        {
            Context.System.EventStream.Publish(new JoinerSeen(asker));
        }

        var supported = IsOutside && !IsJoining && !HasFoundMember ? ballot.CastVote(Now) : NodeId.None;
        Sender.Tell(new BootstrapAnswer(self, IsMember, hasEarlier, supported) { SupportsMembershipMessages = true, ReportsLinks = true }, Self);
    }

    /// <summary>Does not respond while a member is unreachable, because this node may be the one that is removed.</summary>
    private void OnMemberListRequest()
    {
        var state = cluster.State;
        var up = state.Members.Where(static member => member.Status is MemberStatus.Up or MemberStatus.WeaklyUp).ToList();
        if (!up.Exists(state.Unreachable.Contains))
        {
            Sender.Tell(new UpMembers(self, [.. up.Select(static member => (MemberNode.NodeOf(member), member.Address))]), Self);
        }
    }

    /// <summary>Relays the report to the members that its author cannot reach, so that every broker can name the cut.</summary>
    private void OnJoinBlocked(JoinBlocked report)
    {
        Context.System.EventStream.Publish(report);
        if (report.Unreachable.Contains(self))
        {
            if (voters.FirstOrDefault(voter => voter.Id == report.From) is { } waiting)
            {
                split.OnJoinerBlocked(AddressOf(waiting), Now);
            }

            return;
        }

        foreach (var member in cluster.State.Members.Where(member => report.Unreachable.Contains(MemberNode.NodeOf(member))))
        {
            // The response shows whether the member's release can read the report.
            var target = At(Context, member.Address);
            target.Ask<BootstrapAnswer>(new BootstrapQuestion(self, cluster.SelfUniqueAddress.Uid), silenceLimit).PipeTo(
                Self,
                success: answer => new Relay(answer.SupportsMembershipMessages ? target : null, report),
                failure: _ => new Relay(null, report));
        }
    }

    private void OnWhenJoining()
    {
        if (joiningSince is null)
        {
            awaitingJoin.Add(Sender);
        }
        else
        {
            Sender.Tell(Done.Instance, Self);
        }
    }

    private void OnAnswer(BootstrapAnswer answer)
    {
        ballot.OnSupport(answer.From, answer.Supports, Now);
        configuredBallot?.OnSupport(answer.From, answer.Supports, Now);
        if (!answer.IsMember)
        {
            split.OnJoinerResponded(Sender.Path.Address, Now);
            BeginIfSupported();
            return;
        }

        if (Now < BootstrapBallot.NonVoterTimeout || voters.Any(voter => voter.Id == answer.From))
        {
            memberAnsweredAt = Now;
        }

        if (IsOutside)
        {
            OnMemberFound(answer);
        }
        else if (IsMember && split.OnMemberResponded(Sender.Path.Address, HasMemberAt(Sender.Path.Address), FindContact(), Now))
        {
            Leave($"node {answer.From} is in another cluster");
        }
    }

    private void OnMemberFound(BootstrapAnswer answer)
    {
        if (IsJoining || (answer.HasEarlier && Now - (earlierSince ??= Now) < JoiningLimit))
        {
            return;
        }

        if (answer.SupportsMembershipMessages)
        {
            Sender.Tell(new MemberListRequest(), joinGate);
        }
        else
        {
            JoinAt(answer.From, Sender.Path.Address);
        }
    }

    private void JoinAt(NodeId contact, Address address)
    {
        if (IsOutside)
        {
            Join(address, $"joining the cluster at node {contact}");
        }
    }

    private void OnQuarantined(ThisActorSystemQuarantinedEvent quarantined)
    {
        var node = quarantined.RemoteAddress;
        if (HasMemberAt(node))
        {
            // A quarantine is permanent, although heartbeats that a partition had delayed can make the member look reachable.
            PromptFailureDetector.MarkEnded(cluster, node);
        }

        if (IsMember && split.OnQuarantinedBy(node, FindContact(), Now))
        {
            Leave(VoterAt(node) is { } voter ? $"node {voter.Id} has expelled it" : $"the node at {node} has expelled it");
        }
    }

    private void OnAssociationError(AssociationErrorEvent error)
    {
        if (IsMember && error.IsQuarantine() && VoterAt(error.RemoteAddress) is { } voter
            && split.OnQuarantinedVoterSeen(error.RemoteAddress, FindContact(), Now))
        {
            Leave($"node {voter.Id} is running but does not respond to it");
        }
    }

    private void Leave(string why)
    {
        MembershipTrace.LeavingMinority(log, why);
        cluster.Down(cluster.SelfAddress);
    }

    private void OnTick()
    {
        Timers.StartSingleTimer(nameof(Tick), Tick.Instance, TickInterval);
        if (known.Current is { } current && !ReferenceEquals(current, voters))
        {
            (voters, ballot) = (current, new BootstrapBallot(self, current.Select(static voter => voter.Id), Now));
        }

        if (IsMember)
        {
            Watch();
            return;
        }

        if (!IsOutside || IsJoining)
        {
            return;
        }

        AskVoters();
        if (!BeginIfSupported() && !hasSaidWaiting && !HasFoundMember && Now > WaitingLimit)
        {
            hasSaidWaiting = true;
            MembershipTrace.StillLooking(log, string.Join(", ", Contacts().Select(static voter => voter.Address)),
                cluster.SelfAddress.Host, cluster.SelfAddress.Port);
        }
    }

    /// <summary>Those who wait for the cluster hear of it at once, and not when they ask again.</summary>
    private bool BeginIfSupported()
    {
        if (!IsOutside || HasFoundMember || (MayBeOutdated && voters.Count == 1 && Now < InvitationLimit)
            || !(ballot.Begins(Now) || (ballot.Supported(Now) == self && configuredBallot?.Begins(Now) == true)))
        {
            return false;
        }

        if (Join(cluster.SelfAddress, "forming the cluster with the support of a majority of the controllers"))
        {
            var me = Self;
            cluster.RegisterOnMemberUp(() => me.Tell(Begun.Instance, me));
        }

        return true;
    }

    /// <summary>Tells the voters that are not members where the cluster is. One that has lost its disk may not know the others.</summary>
    private void Invite()
    {
        var answer = new BootstrapAnswer(self, IsMember: true, HasEarlier: false, NodeId.None) { SupportsMembershipMessages = true };
        foreach (var voter in Contacts().Where(voter => AddressOf(voter) != cluster.SelfAddress && !HasMemberAt(AddressOf(voter))))
        {
            Select(voter).Tell(answer, Self);
        }
    }

    private void Watch()
    {
        var contact = FindContact();
        if (split.OnTick(contact, Now))
        {
            Leave("a controller node has expelled it, and no majority responds");
        }
        else if (split.IsObstructing(contact, Now) && cluster.IsMostSenior())
        {
            Leave("it hosts the controller, but cannot reach the controller nodes that a majority needs");
        }
        else if (split.NeedsPings(contact))
        {
            AskVoters();
        }
        else if (cluster.IsMostSenior())
        {
            Invite();
        }
    }

    private bool HasMemberAt(Address address) => cluster.State.Members.Any(member => member.Address == address);

    private VoterOptions? VoterAt(Address address) => voters.FirstOrDefault(voter => AddressOf(voter) == address);

    private VoterContact FindContact() => new([.. voters.Select(AddressOf)], cluster.ReachedAddresses());

    private void AskVoters()
    {
        foreach (var voter in Contacts().Where(voter => AddressOf(voter) != cluster.SelfAddress))
        {
            Select(voter).Tell(new BootstrapQuestion(self, cluster.SelfUniqueAddress.Uid), Self);
        }
    }

    /// <summary>A node that was away may know outdated voters, so it also looks for the cluster at the configured addresses.</summary>
    private IEnumerable<VoterOptions> Contacts() =>
        (IsMember ? voters : voters.Concat(configured)).Where(ClusterVoters.HasAddress).DistinctBy(static voter => (voter.Id, voter.Address));

    private ActorSelection Select(VoterOptions voter) => At(Context, AddressOf(voter));

    /// <summary>Joins once; again only when that led to nothing for some seconds.</summary>
    /// <returns>Whether it was time.</returns>
    private bool Join(Address address, string message)
    {
        if (IsJoining)
        {
            return false;
        }

        joiningSince = Now;
        MembershipTrace.Joining(log, message);
        cluster.Join(address);
        awaitingJoin.ForEach(waiter => waiter.Tell(Done.Instance, Self));
        awaitingJoin.Clear();
        return true;
    }

    private Address AddressOf(VoterOptions voter) => cluster.SelfAddress.PeerAt(voter.Address);
}
