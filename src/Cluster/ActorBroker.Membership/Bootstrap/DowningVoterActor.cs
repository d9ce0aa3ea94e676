using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>
/// Runs this node's <see cref="DowningVoter"/>. A voter that waits to join votes too, which lets the survivors of a lost majority remove
/// the dead members.
/// </summary>
internal sealed class DowningVoterActor : HandlerActor
{
    private static readonly Comparer<Member> BySeniority =
        Comparer<Member>.Create(static (left, right) => right.IsSeniorTo(left).CompareTo(left.IsSeniorTo(right)));

    private readonly AkkaCluster cluster = AkkaCluster.Get(Context.System);
    private readonly TimeSpan? probeLimit = AddressProbe.LimitOf(Context.System);
    private readonly DowningVoter voter = new();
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
        Receive<LinkReport>(report => voter.OnReport(Sender.Path.Address, report.Missed, Now));
        Receive<Probed>(OnProbed);
    }

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    /// <summary>Returns the members that this node's own failure detector misses.</summary>
    public static IEnumerable<Address> FindMissed(AkkaCluster cluster) => cluster.State.Members
        .Where(member => member.Status != MemberStatus.Down && !cluster.FailureDetector.IsAvailable(member.Address))
        .Select(static member => member.Address);

    private void OnRequest(DowningRequest request)
    {
        var members = cluster.State.Members.Where(static member => member.Status != MemberStatus.Down).Order(BySeniority);
        var view = new VoterView(
            cluster.SelfUniqueAddress, [.. members.Select(static member => member.UniqueAddress)], [.. FindMissed(cluster)],
            cluster.FailureDetector.IsMonitoring);
        List<(Address Node, bool HasResponded)> due = [];
        if (voter.Vote(Sender.Path.Address, request, view, Now, due) is { } isGranted)
        {
            Sender.Tell(new DowningResponse(request.Subject, isGranted), Self);
        }

        foreach (var (node, hasResponded) in due)
        {
            BootstrapActor.At(Context, node).Tell(new BootstrapQuestion(self, cluster.SelfUniqueAddress.Uid), Self);
            if (!hasResponded && probeLimit is { } limit)
            {
                // This node may have had no connection that an exit could break.
                AddressProbe.LookAsync(node, limit)
                    .PipeTo(Self, success: state => new Probed(node, state), failure: _ => new Probed(node, AddressState.Silent));
            }
        }
    }

    private void OnAnswer(BootstrapAnswer answer)
    {
        // A response from outside the cluster comes from the node's next incarnation.
        if (answer is { IsMember: true, ReportsLinks: true })
        {
            Sender.Tell(new LinkQuery(), Self);
        }
        else if (answer.IsMember)
        {
            voter.OnReport(Sender.Path.Address, [], Now);
        }
    }

    private void OnProbed(Probed probe)
    {
        if (probe.State == AddressState.Refuses)
        {
            voter.OnRefused(probe.Node, Now);
        }
    }

    private sealed record Probed(Address Node, AddressState State);
}
