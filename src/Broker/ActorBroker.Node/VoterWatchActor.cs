using ActorBroker.Controllers;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Node;

/// <summary>
/// Updates the <see cref="VoterTracker"/> when the members or the journal's voters change. A node without a journal asks the controller.
/// Supervision: restarted; its state is in the tracker.
/// </summary>
internal sealed class VoterWatchActor : HandlerActor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private readonly VoterTracker tracker;
    private readonly IActorRef controller;
    private ICancelable? polls;

    public VoterWatchActor(VoterTracker tracker, IActorRef controller)
    {
        this.tracker = tracker;
        this.controller = controller;
        Receive<VotersChanged>(_ => tracker.Update());
        Receive<ClusterEvent.IMemberEvent>(_ => Refresh());
        Receive<ClusterEvent.CurrentClusterState>(_ => Refresh());
        Receive<Poll>(_ => Refresh());
        Receive<ControllerReply>(reply =>
        {
            if (reply is QuorumDescription quorum && quorum.Leader != NodeId.None)
            {
                tracker.Update([.. quorum.Voters.Select(static voter => voter.Node)]);
            }
        });
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(VotersChanged));
        Cluster.Get(Context.System).Subscribe(Self, typeof(ClusterEvent.IMemberEvent));

        // The cluster's state can lag its events, and a node without a journal gets no event for a change of voters.
        polls = TimeProvider.System.TellEvery(Context, PollInterval, new Poll());
    }

    protected override void PostStop()
    {
        polls?.Cancel();
        Context.System.EventStream.Unsubscribe(Self);
        Cluster.Get(Context.System).Unsubscribe(Self);
    }

    private void Refresh()
    {
        tracker.Update();
        if (!tracker.HasJournal)
        {
            controller.Tell(new DescribeQuorum(), Self);
        }
    }

    private sealed record Poll;
}
