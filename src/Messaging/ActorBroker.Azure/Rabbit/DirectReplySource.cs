using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Rabbit;

/// <summary>Receives replies without a queue, at most once: RabbitMQ's direct reply-to.</summary>
internal sealed class DirectReplySource : LinkSource
{
    /// <summary>The capability with which a dynamic source asks for it.</summary>
    public const string Capability = "rabbitmq:volatile-queue";

    private readonly Queue<QueueMessage> replies = [];
    private readonly LinkUser user;
    private readonly ISourceLink link;
    private readonly string address;

    public DirectReplySource(LinkUser user, ISourceLink link)
    {
        this.user = user;
        this.link = link;
        address = user.Queues.Outlets.Replies.Open(message => link.Mailbox.Post(() => Add(message)));
    }

    public override bool HasBacklog => replies.Count > 0;

    public override void Describe(Attach response, Source source)
    {
        source.Address = MessageConversions.AddressOf(address);
        source.Dynamic = true;
        source.Capabilities = [new Symbol(Capability)];
    }

    public override void Pump()
    {
        while (link.CanSend && replies.TryDequeue(out var reply))
        {
            user.WaitingReplyBytes -= reply.Footprint;
            user.FetchQuota.Add(link.Send(reply, new() { FollowsRabbitMq = true, DefaultKey = address }));
        }
    }

    public override Task CloseAsync()
    {
        user.Queues.Outlets.Replies.Close(address);
        user.WaitingReplyBytes -= replies.Sum(static reply => (long)reply.Footprint);
        replies.Clear();
        return Task.CompletedTask;
    }

    private void Add(QueueMessage reply)
    {
        if (link.Closing.IsCancellationRequested)
        {
            return;
        }

        if (user.WaitingReplyBytes > user.Context.Options.Amqp.MaxUnconfirmedBytes)
        {
            link.Fail(ConditionException.OverLimit(
                $"The connection has not received {user.WaitingReplyBytes} bytes of replies, so those for this link are dropped."));
            return;
        }

        user.WaitingReplyBytes += reply.Footprint;
        replies.Enqueue(reply);
        link.Wake();
    }
}
