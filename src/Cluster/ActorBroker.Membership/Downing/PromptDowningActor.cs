using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Microsoft.Extensions.Logging;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Downing;

/// <summary>
/// Gathers what tells of the end of members' processes, looks for itself whether their addresses refuse connections, and asks the voters
/// about the members that <see cref="PromptDowning"/> proposes. It then follows the <see cref="RemovalRule"/>.
/// Supervision: the cluster's own; it has no state that it does not find again with the next failed connection.
/// </summary>
internal sealed class PromptDowningActor : HandlerActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan PingTimeout = TimeSpan.FromMilliseconds(400);

    /// <summary>What the cluster's state says may be older than the news of it.</summary>
    private const int LooksAfterNews = 10;

    /// <summary>How long a graceful shutdown waits for unreachable members, which block leaving the cluster.</summary>
    private static readonly TimeSpan BlockedLeaveTimeout = TimeSpan.FromSeconds(1);

    private readonly AkkaCluster cluster = AkkaCluster.Get(Context.System);
    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly HashSet<UniqueAddress> probed = [];
    private readonly PeerPings pings = new(PingTimeout);

    /// <summary>Those whom the cluster was told to down, and has not yet: it is told once.</summary>
    private readonly HashSet<UniqueAddress> downed = [];
    private readonly PromptDowning downing;
    private readonly Dictionary<UniqueAddress, DowningBallot> ballots = [];
    private readonly TimeSpan? connectLimit;
    private readonly RemovalRule rule;
    private readonly VoterAddresses voters;
    private readonly TimeProvider time;
    private readonly long startedAt;
    private ICancelable? pulses;
    private int looksLeft;
    private TimeSpan? leaveBlockedSince;

    /// <param name="connectLimit">The timeout of a probe; null if a refused connection does not prove that a process has ended.</param>
    public PromptDowningActor(PromptDowning downing, TimeSpan? connectLimit, RemovalRule rule, TimeProvider time)
    {
        this.downing = downing;
        this.connectLimit = connectLimit;
        this.rule = rule;
        voters = new(cluster, downing.Voters);
        this.time = time;
        startedAt = time.GetTimestamp();
        Receive<DisassociatedEvent>(lost => Probe(lost.RemoteAddress));
        Receive<AssociationErrorEvent>(failed => Probe(failed.RemoteAddress));
        Receive<PeerEnded>(ended => Probe(ended.Address));
        Receive<IncarnationSeen>(OnIncarnationSeen);
        Receive<Probed>(OnProbed);
        Receive<BootstrapAnswer>(OnAnswer);
        Receive<DowningResponse>(OnVote);
        Receive<BootstrapActor.JoinerSeen>(joiner => downing.OnJoinerSeen(joiner.Address, Now));
        Receive<ClusterEvent.IClusterDomainEvent>(_ =>
        {
            looksLeft = LooksAfterNews;
            Decide();
        });
        Receive<Tick>(_ =>
        {
            looksLeft--;
            Decide();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    private sealed record Probed(UniqueAddress Member, bool IsRefused);

    private sealed record Tick
    {
        public static Tick Instance { get; } = new();
    }

    protected override void PreStart()
    {
        pulses = QuietCluster.Of(Context.System).Start(cluster, log);
        foreach (var evidence in new[] { typeof(DisassociatedEvent), typeof(AssociationErrorEvent), typeof(PeerEnded), typeof(IncarnationSeen) })
        {
            Context.System.EventStream.Subscribe(Self, evidence);
        }

        Context.System.EventStream.Subscribe(Self, typeof(BootstrapActor.JoinerSeen));
        cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IReachabilityEvent), typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.LeaderChanged));
    }

    protected override void PostStop()
    {
        pulses?.Cancel();
        QuietCluster.Of(Context.System).Disturb();
        Context.System.EventStream.Unsubscribe(Self);
        cluster.Unsubscribe(Self);
    }

    /// <summary>A broken connection may be many things; that nobody listens any more is the end of a process.</summary>
    private void Probe(Address address)
    {
        if (connectLimit is not { } limit || address == cluster.SelfAddress || MemberAt(address)?.UniqueAddress is not { } member
            || (downing.IsKnownToHaveEnded(member) && !cluster.FailureDetector.IsAvailable(address)) || !probed.Add(member))
        {
            return;
        }

        AddressProbe.IsRefusedAsync(address, limit).PipeTo(Self, success: isRefused => new Probed(member, isRefused), failure: _ => new Probed(member, IsRefused: false));
    }

    private void OnProbed(Probed probe)
    {
        probed.Remove(probe.Member);
        if (probe.IsRefused)
        {
            OnEnded(probe.Member, "its connections broke, and its address refuses new ones");
        }
    }

    private void OnIncarnationSeen(IncarnationSeen seen)
    {
        if (MemberAt(seen.Node.Address)?.UniqueAddress is { } member && member.Uid != seen.Node.Uid)
        {
            OnEnded(member, "another incarnation of the node is running");
        }
    }

    private void OnEnded(UniqueAddress ended, string reason)
    {
        if (MemberAt(ended.Address) is not { } member || !member.UniqueAddress.Equals(ended))
        {
            return;
        }

        PromptFailureDetector.MarkEnded(cluster, ended.Address);
        if (downing.IsKnownToHaveEnded(ended))
        {
            return; // A heartbeat that was delayed on a busy machine had cleared the mark.
        }

        if (!IsThere(member))
        {
            return; // it was downed and then heard again: its removal waits only until it is unreachable
        }

        downing.HasEnded(ended);
        MembershipTrace.ProcessEnded(log, ended.Address, reason);
        var node = MemberNode.NodeOf(member);
        Context.System.EventStream.Publish(new PeerEnded(ended.Address, node == NodeId.None ? null : node, reason));
        Decide();
    }

    private void OnAnswer(BootstrapAnswer answer)
    {
        downing.HasAnswered(Sender.Path.Address, Now);
        pings.OnResponse(Sender.Path.Address, Now);
        foreach (var (subject, ballot) in ballots)
        {
            if (!answer.SupportsMembershipMessages)
            {
                // Earlier releases do not vote. Their rule is that a majority must respond.
                ballot.Record(Sender.Path.Address, isGranted: true, Now);
            }
            else if (MemberAt(subject.Address) is { } member)
            {
                Sender.Tell(new DowningRequest(cluster.SelfUniqueAddress.Uid, subject, cluster.SelfMember.IsSeniorTo(member)), Self);
            }
        }

        Decide();
    }

    private void OnVote(DowningResponse vote)
    {
        ballots.GetValueOrDefault(vote.Subject)?.Record(Sender.Path.Address, vote.IsGranted, Now);
        Decide();
    }

    private void Ping(IEnumerable<Address> addresses)
    {
        var question = new BootstrapQuestion(MemberNode.NodeOf(cluster.SelfMember), cluster.SelfUniqueAddress.Uid);
        foreach (var address in addresses.Where(VoterAddresses.IsKnown))
        {
            BootstrapActor.At(Context, address).Tell(question, Self);
        }
    }

    /// <summary>Keeps a ballot open for each proposed member, and acts on the results.</summary>
    /// <param name="missed">Their ballots stay open while another member's flapping interrupts the proposals.</param>
    /// <returns>Whether to poll the voters.</returns>
    private bool CountVotes(List<UniqueAddress> proposed, IReadOnlySet<UniqueAddress> missed)
    {
        var isPollDue = false;
        foreach (var member in ballots.Keys.Except(proposed).ToList())
        {
            if (missed.Contains(member))
            {
                _ = rule.Decide(ballots[member], SilenceOf(member), Now);
                isPollDue |= ballots[member].TryPoll(Now);
            }
            else
            {
                ballots.Remove(member);
            }
        }

        foreach (var member in proposed)
        {
            if (!ballots.TryGetValue(member, out var ballot))
            {
                ballots[member] = ballot = new DowningBallot(downing.Voters, cluster.SelfAddress, Now);
            }

            switch (rule.Decide(ballot, SilenceOf(member), Now))
            {
                case Reaction.Remove:
                    Down(member);
                    continue;
                case Reaction.Leave:
                    MembershipTrace.Outvoted(log, member.Address);
                    Down(cluster.SelfUniqueAddress);
                    continue;
                case Reaction.Suspect:
                    Context.System.EventStream.Publish(new MemberSuspected(member.Address));
                    break;
            }

            isPollDue |= ballot.TryPoll(Now);
        }

        return isPollDue;
    }

    private TimeSpan? SilenceOf(UniqueAddress member) =>
        downing.IsKnownToHaveEnded(member) ? null : PromptFailureDetector.Find(cluster, member.Address)?.Silence ?? TimeSpan.Zero;

    private void EndBlockedLeave()
    {
        var isBlocked = downing.IsWaiting && CoordinatedShutdown.Get(Context.System).ShutdownReason is not null;
        leaveBlockedSince = isBlocked ? leaveBlockedSince ?? Now : null;
        if (Now - leaveBlockedSince >= BlockedLeaveTimeout)
        {
            Down(cluster.SelfUniqueAddress);
        }
    }

    private void Down(UniqueAddress member)
    {
        if (downed.Add(member))
        {
            MembershipTrace.Downing(log, member.Address);
            cluster.Down(member.Address);
        }
    }

    private void Decide()
    {
        if (cluster.IsTerminated || cluster.SelfMember.Status == MemberStatus.Down)
        {
            return;
        }

        if (voters.Refresh())
        {
            downing.Voters = voters.All;
            ballots.Clear();
        }

        var state = cluster.State;
        var view = new MembershipView(
            [.. state.Members.Where(IsThere).Select(static member => member.UniqueAddress)],
            [.. state.Unreachable.Select(static member => member.UniqueAddress)],
            [.. state.Unreachable.Where(IsHeard).Select(static member => member.UniqueAddress)],
            cluster.SelfAddress,
            cluster.SelfAddress == state.Leader || cluster.IsMostSenior());
        downed.IntersectWith(view.Members);
        var missed = view.Unreachable.Intersect(view.Members).Except(view.StillHeard).Except(downed);
        var isPollDue = CountVotes([.. downing.Decide(view, Now).Except(downed)], missed);
        Ping(isPollDue ? downing.Voters.Remove(cluster.SelfAddress) : downing.Ask(view, Now));
        EndBlockedLeave();

        if (!downing.IsWaiting && looksLeft <= 0)
        {
            Timers.Cancel(nameof(Tick));
        }
        else if (!Timers.IsTimerActive(nameof(Tick)))
        {
            Timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, TickInterval);
        }
    }

    private Member? MemberAt(Address address) => cluster.State.Members.FirstOrDefault(member => member.Address == address);

    /// <summary>In a large cluster, the controller's node must fence members that it does not monitor, so it pings them.</summary>
    private bool IsHeard(Member member)
    {
        if (cluster.FailureDetector.IsMonitoring(member.Address) || member.Address == cluster.SelfAddress || !cluster.IsMostSenior())
        {
            return cluster.FailureDetector.IsAvailable(member.Address);
        }

        if (pings.TryPing(member.Address, Now))
        {
            Ping([member.Address]);
        }

        return pings.UnresponsiveFor(member.Address) < PingTimeout;
    }

    private static bool IsThere(Member member) => member.Status is not (MemberStatus.Down or MemberStatus.Removed);
}
