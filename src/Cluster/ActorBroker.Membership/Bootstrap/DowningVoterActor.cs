using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>
/// Casts this node's vote on a <see cref="DowningRequest"/>. It agrees if it cannot reach the subject either. If it
/// reaches both nodes, it agrees only with the senior one, so a cut link never removes both ends. A voter that waits to
/// join votes too, which lets the survivors of a lost majority remove the dead members.
/// </summary>
internal sealed class DowningVoterActor : HandlerActor
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromMilliseconds(750);

    /// <summary>Lets the failure detector decide first, but keeps a much slower one from blocking a failover.</summary>
    private static readonly TimeSpan MonitoredPingTimeout = TimeSpan.FromSeconds(2);

    private readonly AkkaCluster cluster = AkkaCluster.Get(Context.System);
    private readonly PeerPings pings = new(PingTimeout);
    private readonly NodeId self;
    private readonly TimeProvider time;
    private readonly long startedAt;

    public DowningVoterActor(NodeId self, TimeProvider time)
    {
        this.self = self;
        this.time = time;
        startedAt = time.GetTimestamp();
        Receive<DowningRequest>(OnRequest);
        Receive<BootstrapAnswer>(OnAnswer);
    }

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    private void OnRequest(DowningRequest request)
    {
        if (Vote(request) is { } isGranted)
        {
            Sender.Tell(new DowningResponse(request.Subject, isGranted), Self);
        }
    }

    private void OnAnswer(BootstrapAnswer answer)
    {
        // A response from outside the cluster comes from the subject's next incarnation.
        if (answer.IsMember)
        {
            pings.OnResponse(Sender.Path.Address, Now);
        }
    }

    /// <summary>Returns null while a ping is in flight. The sender repeats its request.</summary>
    private bool? Vote(DowningRequest request)
    {
        var members = cluster.State.Members.Where(static member => member.Status != MemberStatus.Down)
            .Select(static member => member.UniqueAddress).ToHashSet();
        bool IsExcluded(UniqueAddress node) => members.Count > 0 && !members.Contains(node);

        if (request.Subject.Equals(cluster.SelfUniqueAddress) || IsExcluded(new UniqueAddress(Sender.Path.Address, request.SenderUid)))
        {
            return false;
        }

        var subject = request.Subject.Address;
        if (request.IsSenior || IsExcluded(request.Subject) || subject == cluster.SelfAddress || !cluster.FailureDetector.IsAvailable(subject))
        {
            return true;
        }

        // A denial can make the sender leave, so it needs proof. The failure detector may just be slower than the sender's.
        if (pings.IsReachable(subject, Now))
        {
            return false;
        }

        if (pings.TryPing(subject, Now))
        {
            BootstrapActor.At(Context, subject).Tell(new BootstrapQuestion(self, cluster.SelfUniqueAddress.Uid), Self);
        }

        var timeout = cluster.FailureDetector.IsMonitoring(subject) ? MonitoredPingTimeout : PingTimeout;
        return pings.UnresponsiveFor(subject) >= timeout ? true : null;
    }
}
