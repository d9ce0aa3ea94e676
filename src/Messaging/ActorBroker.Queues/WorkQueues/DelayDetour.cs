using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.WorkQueues;

/// <summary>Sends the messages that reach a delay queue late, as after an outage, to the levels for their remaining time.</summary>
/// <remarks>A delay queue has a timer only for its head, so it must store its messages in the order in which they leave.</remarks>
internal sealed class DelayDetour(QueueMailbox mailbox, HostChannel channel, PublishMessages request) : Publication
{
    /// <summary>Takes over a whole request if one of its messages is late. The others return to the same level.</summary>
    public static bool TryStart(HostServices services, QueueMailbox mailbox, int level, HostChannel channel, PublishMessages request)
    {
        var nowMs = services.NowMs;
        if (!request.Messages.Any(message => message.Schedule is { } schedule && DelayLevels.IsLate(schedule, level, nowMs)))
        {
            return false;
        }

        request = request.Since is null ? request : request.AsResent();
        var publisher = new MessagePublisher(services.Outlets, null);
        publisher.Delay([.. request.Messages.Select(message => Plan(message, level, nowMs))], new DelayDetour(mailbox, channel, request));
        publisher.Flush();
        return true;
    }

    private static (int Level, QueueMessage Message) Plan(QueueMessage message, int level, long nowMs)
    {
        if (message.Schedule is not { } schedule || !DelayLevels.IsLate(schedule, level, nowMs))
        {
            return (level, message);
        }

        var shortened = DelayLevels.Shorten(schedule, nowMs);
        return (DelayLevels.Next(shortened, nowMs) ?? 0, message with { Schedule = shortened });
    }

    protected override void OnCompleted(PublishOutcome outcome, string? reason)
    {
        var error = outcome == PublishOutcome.Unknown ? QueueError.Unavailable : QueueError.PreconditionFailed;
        mailbox.Post(() => channel.Reply(request, outcome == PublishOutcome.Stored ? new() : PeerReply.Failed(error, reason!)));
    }
}
