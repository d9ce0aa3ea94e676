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
/// Runs this node's <see cref="DowningProposer"/>. It probes a member whose connection has broken, to find out whether it has exited.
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
    private readonly PromptDowning downing;
    private readonly DowningProposer proposer;
    private readonly PathRecovery recovery;
    private readonly TimeSpan? connectLimit;
    private readonly VoterAddresses voters;
    private readonly TimeProvider time;
    private readonly long startedAt;
    private ICancelable? pulses;
    private int looksLeft;
    private bool isLeaving;
    private TimeSpan? leaveBlockedSince;

    /// <param name="connectLimit">The timeout of a probe; null if a refused connection does not prove that a process has ended.</param>
    public PromptDowningActor(PromptDowning downing, TimeSpan? connectLimit, RemovalRule rule, TimeProvider time)
    {
        this.downing = downing;
        this.connectLimit = connectLimit;
        proposer = new(downing, rule);
        recovery = new(rule.RemovalTimeout);
        voters = new(cluster, downing.Voters);
        this.time = time;
        startedAt = time.GetTimestamp();
        Receive<DisassociatedEvent>(lost => Probe(lost.RemoteAddress));
        Receive<AssociationErrorEvent>(failed => Probe(failed.RemoteAddress));
        Receive<PeerEnded>(ended => Probe(ended.Address));
        Receive<IncarnationSeen>(OnIncarnationSeen);
        Receive<Probed>(OnProbed);
        Receive<PathProbed>(probe => recovery.OnProbed(probe.Member, probe.State == AddressState.Listens, Now));
        Receive<ClusterEvent.MemberRemoved>(removed =>
        {
            recovery.Forget(removed.Member.Address);
            OnNews();
        });
        Receive<BootstrapAnswer>(OnAnswer);
        Receive<DowningResponse>(OnVote);
        Receive<BootstrapActor.JoinerSeen>(joiner => downing.OnJoinerSeen(joiner.Address, Now));
        Receive<ClusterEvent.IClusterDomainEvent>(_ => OnNews());
        Receive<Tick>(_ =>
        {
            looksLeft--;
            Decide();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    private sealed record Probed(UniqueAddress Member, bool IsRefused);

    private sealed record PathProbed(Address Member, AddressState State);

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

    private void OnNews()
    {
        QuietCluster.Of(Context.System).Disturb();
        looksLeft = LooksAfterNews;
        Decide();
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
        foreach (var subject in proposer.Subjects)
        {
            if (!answer.SupportsMembershipMessages)
            {
                // Earlier releases do not vote. Their rule is that a majority must respond.
                proposer.OnVote(Sender.Path.Address, new(subject, IsGranted: true), Now);
            }
            else if (MemberAt(subject.Address) is { } member && (answer.ReportsLinks || !proposer.IsHearsay(subject)))
            {
                var isSenior = cluster.SelfMember.IsSeniorTo(member);
                Sender.Tell(new DowningRequest(cluster.SelfUniqueAddress.Uid, subject, isSenior, proposer.IsHearsay(subject)), Self);
            }
        }

        Decide();
    }

    private void OnVote(DowningResponse vote)
    {
        proposer.OnVote(Sender.Path.Address, vote, Now);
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

    private void React(UniqueAddress member, Reaction reaction)
    {
        switch (reaction)
        {
            case Reaction.Remove:
                Down(member.Address);
                break;
            case Reaction.Leave when !isLeaving:
                MembershipTrace.Outvoted(log, member.Address);
                Down(cluster.SelfAddress);
                break;
            case Reaction.Suspect:
                Context.System.EventStream.Publish(new MemberSuspected(member.Address));
                break;
        }
    }

    private TimeSpan SilenceOf(Address member) => PromptFailureDetector.Find(cluster, member)?.Silence ?? TimeSpan.Zero;

    private void EndBlockedLeave()
    {
        var isBlocked = downing.IsWaiting && CoordinatedShutdown.Get(Context.System).ShutdownReason is not null;
        leaveBlockedSince = isBlocked ? leaveBlockedSince ?? Now : null;
        if (!isLeaving && Now - leaveBlockedSince >= BlockedLeaveTimeout)
        {
            Down(cluster.SelfAddress);
        }
    }

    private void Down(Address member)
    {
        isLeaving |= member == cluster.SelfAddress;
        MembershipTrace.Downing(log, member);
        cluster.Down(member);
    }

    private void Decide()
    {
        if (cluster.IsTerminated || cluster.SelfMember.Status == MemberStatus.Down)
        {
            return;
        }

        if (voters.Refresh())
        {
            proposer.SetVoters(voters.All);
        }

        var state = cluster.State;
        var view = new MembershipView(
            [.. state.Members.Where(IsThere).Select(static member => member.UniqueAddress)],
            [.. state.Unreachable.Select(static member => member.UniqueAddress)],
            [.. state.Unreachable.Where(IsHeard).Select(static member => member.UniqueAddress)],
            cluster.SelfAddress,
            cluster.SelfAddress == state.Leader || cluster.IsMostSenior());
        foreach (var member in view.Unreachable.Select(static member => member.Address))
        {
            if (recovery.TryProbe(member, SilenceOf(member), Now))
            {
                AddressProbe.LookAsync(member, PathRecovery.ProbeTimeout).PipeTo(
                    Self, success: state => new PathProbed(member, state), failure: _ => new PathProbed(member, AddressState.Silent));
            }
        }

        Ping(proposer.Step(view, member => recovery.Discount(member, SilenceOf(member), Now), Now, React));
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
