using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Connectivity;

/// <summary>What a node knows about its contact with the rest of the cluster.</summary>
/// <param name="CutLinks">Nodes that wait to join, each with a member that it cannot reach.</param>
internal sealed record ConnectivityReport(QuorumContact Quorum, ImmutableArray<(NodeId Waiting, NodeId Member)> CutLinks);

/// <summary>
/// Produces a <see cref="ConnectivityReport"/> on every tick. While the majority of the voters is missing, it probes the
/// missing nodes to distinguish stopped processes from a network partition.
/// Supervision: restarted; the next probes and reports restore its state.
/// </summary>
internal sealed class ConnectivityActor : HandlerActor
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CutReportValidity = TimeSpan.FromSeconds(3);

    private readonly AkkaCluster cluster = AkkaCluster.Get(Context.System);
    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly Dictionary<NodeId, (ImmutableArray<NodeId> Unreachable, TimeSpan At)> blocked = [];
    private readonly VoterAddresses voters;
    private readonly IsolationDetector detector;
    private readonly ClusterOptions options;
    private readonly Action<ConnectivityReport> publish;
    private readonly TimeProvider time;
    private readonly long startedAt;
    private QuorumContact? contact;
    private TimeSpan probeAt;
    private ICancelable? ticks;

    public ConnectivityActor(ClusterOptions options, Action<ConnectivityReport> publish, TimeProvider time)
    {
        this.options = options;
        this.publish = publish;
        this.time = time;
        startedAt = time.GetTimestamp();
        voters = new(cluster, options.Voters.Select(voter => cluster.SelfAddress.PeerAt(voter.Address)));
        detector = new IsolationDetector(voters.All);
        Receive<Tick>(_ => OnTick());
        Receive<Probed>(OnProbed);
        Receive<BootstrapActor.JoinerSeen>(joiner => detector.OnStopped(joiner.Address, Now));
        Receive<PeerEnded>(ended => detector.OnDisconnected(ended.Address, Now));
        Receive<JoinBlocked>(OnJoinBlocked);
    }

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    private sealed record Tick : IQuietTick
    {
        public TimeSpan QuietInterval => SlowedTicks.Interval;
    }

    private sealed record Probed(Address Node, AddressState State);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(JoinBlocked));
        Context.System.EventStream.Subscribe(Self, typeof(PeerEnded));
        Context.System.EventStream.Subscribe(Self, typeof(BootstrapActor.JoinerSeen));
        ticks = TimeProvider.System.TellEvery(Context, TickInterval, new Tick());
    }

    protected override void PostStop()
    {
        ticks?.Cancel();
        Context.System.EventStream.Unsubscribe(Self);
    }

    private void OnJoinBlocked(JoinBlocked report)
    {
        blocked[report.From] = (report.Unreachable, Now);
        QuietCluster.Of(Context.System).Disturb();
    }

    private void OnProbed(Probed probe)
    {
        if (probe.State != AddressState.Refuses)
        {
            return;
        }

        if (cluster.State.Members.Any(member => member.Address == probe.Node && member.Status != MemberStatus.Down))
        {
            detector.OnMemberRefused(probe.Node, Now);
        }
        else
        {
            detector.OnStopped(probe.Node, Now);
        }
    }

    private void OnTick()
    {
        // A broker can serve while it is still joining, and without a majority it never becomes Up.
        if (cluster.IsTerminated || cluster.SelfMember.Status is not (MemberStatus.Joining or MemberStatus.Up or MemberStatus.WeaklyUp))
        {
            return;
        }

        if (voters.Refresh())
        {
            detector.Voters = voters.All;
        }

        var reached = cluster.ReachedAddresses();
        var brokers = cluster.State.Members.Where(static member => member.HasRole(ClusterMembers.BrokerRole))
            .Select(static member => member.Address).ToList();
        var current = detector.Assess(reached, brokers, Now);
        if (current != QuorumContact.Reached && options.PromptDowning && Now >= probeAt)
        {
            Probe(voters.All.Where(VoterAddresses.IsKnown).Union(brokers).Except(reached));
        }

        LogChange(current);
        var cuts = blocked.Where(report => Now - report.Value.At < CutReportValidity)
            .SelectMany(static report => report.Value.Unreachable.Select(member => (report.Key, member)));
        publish(new ConnectivityReport(current, [.. cuts]));
        if (current != QuorumContact.Reached || cuts.Any())
        {
            QuietCluster.Of(Context.System).Disturb();
        }
    }

    private void Probe(IEnumerable<Address> nodes)
    {
        probeAt = Now + ProbeInterval;
        foreach (var node in nodes)
        {
            AddressProbe.LookAsync(node, TimeSpan.FromMilliseconds(options.Membership.ConnectTimeoutMs))
                .PipeTo(Self, success: state => new Probed(node, state), failure: _ => new Probed(node, AddressState.Silent));
        }
    }

    private void LogChange(QuorumContact current)
    {
        // The first member of a new cluster has no majority until others have joined.
        if (current == contact || (contact is null && current != QuorumContact.Reached))
        {
            return;
        }

        if (contact == QuorumContact.Reached)
        {
            MembershipTrace.QuorumLost(log);
        }
        else if (current == QuorumContact.Isolated)
        {
            MembershipTrace.Isolated(log);
        }
        else if (current == QuorumContact.Reached && contact is not null)
        {
            MembershipTrace.QuorumRegained(log);
        }

        contact = current;
    }
}
