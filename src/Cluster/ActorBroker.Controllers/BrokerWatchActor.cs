using System.Globalization;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Controllers;

/// <summary>
/// Has brokers fenced before their sessions expire. It runs on each controller node, but acts only on the node that
/// hosts the controller, and never on another node's suspicion. A broker is fenced when this node sees its process end,
/// when the voters suspect or have downed it and this node misses it too, or when it is no longer a member. The actor compares
/// membership with the image at each change and each tick, so a lost message does no harm.
/// Supervision: restarted; it has no state that it cannot find again.
/// </summary>
public sealed class BrokerWatchActor : HandlerActor, IWithTimers
{
    /// <summary>What is told may be lost with a controller that dies just then.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);

    private readonly AkkaCluster members = AkkaCluster.Get(Context.System);
    private readonly Dictionary<NodeId, (BrokerEpoch Epoch, MonotonicTime Since)> absent = [];
    private readonly Dictionary<NodeId, MonotonicTime> told = [];

    /// <summary>What the log was told of.</summary>
    private readonly Dictionary<NodeId, BrokerEpoch> toldOf = [];

    /// <summary>Registrations whose nodes were members: when these are members no more, they are gone.</summary>
    private readonly Dictionary<NodeId, BrokerEpoch> met = [];
    private readonly NodeId self;
    private readonly ClusterState cluster;
    private readonly IActorRef controller;
    private readonly TimeSpan absenceLimit;
    private readonly TimeProvider time;
    private ICancelable? ticks;

    /// <param name="absenceLimit">How long a broker may be registered without its node being a member: a node that starts joins first.</param>
    public BrokerWatchActor(NodeId self, ClusterState cluster, IActorRef controller, TimeSpan absenceLimit, TimeProvider time)
    {
        this.self = self;
        this.cluster = cluster;
        this.controller = controller;
        this.absenceLimit = absenceLimit;
        this.time = time;
        Receive<PeerEnded>(OnPeerEnded);
        Receive<MemberSuspected>(OnSuspected);
        Receive<ClusterEvent.IClusterDomainEvent>(_ => Compare(controller));
        Receive<ClusterEvent.CurrentClusterState>(_ => Compare(controller));
        Receive<ControllerSupervisor.Began>(OnNewController);
        Receive<Tick>(_ => Compare(controller));
        Receive<ControllerReply>(static _ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Tick : IQuietTick
    {
        public static Tick Instance { get; } = new();

        public TimeSpan QuietInterval => TimeSpan.FromSeconds(1);
    }

    protected override void PreStart()
    {
        members.Subscribe(Self, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(PeerEnded));
        Context.System.EventStream.Subscribe(Self, typeof(MemberSuspected));
        Context.System.EventStream.Subscribe(Self, typeof(ControllerSupervisor.Began));
        ticks = TimeProvider.System.TellEvery(Context, TickInterval, Tick.Instance);
    }

    protected override void PostStop()
    {
        ticks?.Cancel();
        Context.System.EventStream.Unsubscribe(Self);
        members.Unsubscribe(Self);
    }

    /// <summary>The registration that the image has is the one of the node that ended: a new one would have come through the cluster, which knows by then.</summary>
    private void OnPeerEnded(PeerEnded ended)
    {
        var node = ended.Node ?? (members.State.Members.FirstOrDefault(member => member.Address == ended.Address) is { } member ? MemberNode.NodeOf(member) : NodeId.None);
        if (members.IsUp && node != self && cluster.Image.Brokers.TryGetValue(node, out var broker) && !broker.Fenced)
        {
            Tell(controller, broker, $"its process has exited: {ended.Reason}");
        }
    }

    private void OnSuspected(MemberSuspected suspected)
    {
        if (members.IsUp && members.State.Members.FirstOrDefault(member => member.Address == suspected.Address) is { } silent
            && cluster.Image.Brokers.GetValueOrDefault(MemberNode.NodeOf(silent)) is { Fenced: false } broker)
        {
            Tell(controller, broker, "its node cannot be reached");
        }
    }

    /// <summary>The one before is often the broker that is lost, and was told of its own loss.</summary>
    private void OnNewController(ControllerSupervisor.Began began)
    {
        told.Clear();
        Compare(began.Supervisor);
    }

    private void Compare(IActorRef to)
    {
        if (!members.IsUp)
        {
            return;
        }

        // A downed member that this node still reaches could unfence itself with a heartbeat, so it counts until its removal.
        var all = members.State.Members;
        var lost = all.Where(member => member.Status == MemberStatus.Down && !members.FailureDetector.IsAvailable(member.Address)).ToList();
        var reachable = all.Except(lost).Select(MemberNode.NodeOf).ToHashSet();
        var unreachable = lost.Select(MemberNode.NodeOf).ToHashSet();
        foreach (var broker in cluster.Image.Brokers.Values.Where(broker => !broker.Fenced && broker.Id != self))
        {
            if (reachable.Contains(broker.Id))
            {
                absent.Remove(broker.Id);
                met[broker.Id] = broker.Epoch;
            }
            else if (unreachable.Contains(broker.Id))
            {
                Tell(to, broker, "its node cannot be reached");
            }
            else if (met.GetValueOrDefault(broker.Id, new BrokerEpoch(-1)) == broker.Epoch || IsAbsentTooLong(broker))
            {
                Tell(to, broker, "its node is not a member of the cluster");
            }
        }
    }

    private bool IsAbsentTooLong(BrokerImage broker)
    {
        if (!absent.TryGetValue(broker.Id, out var seen) || seen.Epoch != broker.Epoch)
        {
            absent[broker.Id] = seen = (broker.Epoch, MonotonicTime.Of(time));
        }

        return MonotonicTime.Of(time) - seen.Since >= absenceLimit.TotalMilliseconds;
    }

    /// <summary>Once in a tick is enough: the answer shows in the image.</summary>
    private void Tell(IActorRef to, BrokerImage broker, string reason)
    {
        if (!members.IsMostSenior())
        {
            return;
        }

        if (told.TryGetValue(broker.Id, out var last) && MonotonicTime.Of(time) - last < TickInterval.TotalMilliseconds)
        {
            return;
        }

        told[broker.Id] = MonotonicTime.Of(time);
        if (toldOf.GetValueOrDefault(broker.Id) != broker.Epoch)
        {
            toldOf[broker.Id] = broker.Epoch;
            ControllerTrace.Fencing(ActorLogger.Of(Context), broker.Id, reason);
        }

        to.Tell(new FenceBroker(broker.Id, broker.Epoch, reason), Self);
    }
}
