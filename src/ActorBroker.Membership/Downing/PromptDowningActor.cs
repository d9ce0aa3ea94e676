using System.Collections.Immutable;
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
/// Gathers what tells of the end of members' processes, looks for itself whether their addresses refuse connections, and does what <see cref="PromptDowning"/> decides.
/// Akka.NET's split brain resolver is its child.
/// Supervision: the cluster's own; it has no state that it does not find again with the next failed connection.
/// </summary>
internal sealed class PromptDowningActor : HandlerActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>What the cluster's state says may be older than the news of it.</summary>
    private const int LooksAfterNews = 10;

    private readonly AkkaCluster cluster = AkkaCluster.Get(Context.System);
    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly HashSet<UniqueAddress> probed = [];

    /// <summary>Those whom the cluster was told to down, and has not yet: it is told once.</summary>
    private readonly HashSet<UniqueAddress> downed = [];
    private readonly PromptDowning downing;
    private readonly TimeSpan connectLimit;
    private readonly TimeProvider time;
    private readonly long startedAt;
    private int looksLeft;

    /// <param name="connectLimit">How long an address may take to say whether somebody listens there.</param>
    public PromptDowningActor(PromptDowning downing, Props resolver, TimeSpan connectLimit, TimeProvider time)
    {
        this.downing = downing;
        this.connectLimit = connectLimit;
        this.time = time;
        startedAt = time.GetTimestamp();
        Context.ActorOf(resolver, "resolver");
        Receive<DisassociatedEvent>(lost => Probe(lost.RemoteAddress));
        Receive<AssociationErrorEvent>(failed => Probe(failed.RemoteAddress));
        Receive<PeerEnded>(ended => Probe(ended.Address));
        Receive<IncarnationSeen>(OnIncarnationSeen);
        Receive<Probed>(OnProbed);
        Receive<BootstrapAnswer>(OnAnswer);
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
        foreach (var evidence in new[] { typeof(DisassociatedEvent), typeof(AssociationErrorEvent), typeof(PeerEnded), typeof(IncarnationSeen) })
        {
            Context.System.EventStream.Subscribe(Self, evidence);
        }

        cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IReachabilityEvent), typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.LeaderChanged));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        cluster.Unsubscribe(Self);
    }

    /// <summary>A broken connection may be many things; that nobody listens any more is the end of a process.</summary>
    private void Probe(Address address)
    {
        if (address == cluster.SelfAddress || MemberAt(address)?.UniqueAddress is not { } member || downing.IsKnownToHaveEnded(member) || !probed.Add(member))
        {
            return;
        }

        AddressProbe.IsRefusedAsync(address, connectLimit).PipeTo(Self, success: isRefused => new Probed(member, isRefused), failure: _ => new Probed(member, IsRefused: false));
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
            OnEnded(member, "another incarnation of the node runs");
        }
    }

    private void OnEnded(UniqueAddress ended, string reason)
    {
        if (MemberAt(ended.Address) is not { } member || !member.UniqueAddress.Equals(ended) || downing.IsKnownToHaveEnded(ended))
        {
            return;
        }

        PromptFailureDetector.MarkEnded(cluster, ended.Address);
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
        if (answer.IsMember)
        {
            downing.HasAnswered(Sender.Path.Address, Now);
        }
    }

    private void AskVoters(MembershipView view)
    {
        var question = new BootstrapQuestion(MemberNode.NodeOf(cluster.SelfMember), cluster.SelfUniqueAddress.Uid);
        foreach (var voter in downing.Ask(view, Now))
        {
            Context.ActorSelection(new RootActorPath(voter) / "user" / BootstrapActor.Name).Tell(question, Self);
        }
    }

    private void Decide()
    {
        if (cluster.IsTerminated)
        {
            return;
        }

        var state = cluster.State;
        var view = new MembershipView(
            [.. state.Members.Where(IsThere).Select(static member => member.UniqueAddress)],
            [.. state.Unreachable.Select(static member => member.UniqueAddress)],
            [.. state.Unreachable.Where(IsHeard).Select(static member => member.UniqueAddress)],
            cluster.SelfAddress,
            cluster.SelfAddress == state.Leader);
        downed.IntersectWith(view.Members);
        foreach (var member in downing.Decide(view, Now).Where(downed.Add))
        {
            MembershipTrace.Downing(log, member.Address);
            cluster.Down(member.Address);
        }

        AskVoters(view);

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

    private bool IsHeard(Member member) => cluster.FailureDetector.IsMonitoring(member.Address) && cluster.FailureDetector.IsAvailable(member.Address);

    private static bool IsThere(Member member) => member.Status is not (MemberStatus.Down or MemberStatus.Removed);
}
