using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Membership;

/// <summary>
/// Gives Akka.Cluster's daemon and event publisher a <see cref="GossipQueue"/>. A system actor's mailbox cannot be
/// configured by path, so this replaces the mailbox type that they require. Its other users keep the standard queue.
/// </summary>
internal sealed class GossipMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedMessageQueue>
{
    public const string Hocon = """
        akka.actor.mailbox.unbounded-queue-based.mailbox-type = "ActorBroker.Membership.GossipMailbox, ActorBroker.Membership"
        """;

    private readonly GossipPacing pacing = new(TimeProvider.System);

    public override IMessageQueue Create(IActorRef owner, ActorSystem system)
    {
        if (owner?.Path.Elements is not ["system", "cluster", "core", "daemon" or "publisher"])
        {
            return new UnboundedMessageQueue();
        }

        pacing.OnObserved = QuietCluster.Of(system).OnMembership;
        return new GossipQueue(pacing);
    }
}
