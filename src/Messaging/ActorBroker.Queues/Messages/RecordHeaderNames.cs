using ActorBroker.Services.Runtime.Messages;

namespace ActorBroker.Queues.Messages;

/// <summary>The record headers that store a message's properties. See docs/formats/queues.md.</summary>
internal static class RecordHeaderNames
{
    public const string Prefix = "amqp.";

    /// <summary>Precedes an application's header whose own name starts with <see cref="Prefix"/>.</summary>
    public const string Escape = "amqp.header.";

    public const string Exchange = "amqp.exchange";
    public const string ContentType = SharedProperties.AmqpContentType;
    public const string ContentEncoding = "amqp.content-encoding";
    public const string DeliveryMode = "amqp.delivery-mode";
    public const string Priority = "amqp.priority";
    public const string CorrelationId = SharedProperties.AmqpCorrelationId;
    public const string ReplyTo = SharedProperties.AmqpReplyTo;
    public const string Expiration = SharedProperties.AmqpExpiration;
    public const string MessageId = "amqp.message-id";
    public const string Timestamp = "amqp.timestamp";
    public const string Type = "amqp.type";
    public const string UserId = "amqp.user-id";
    public const string AppId = "amqp.app-id";
    public const string ClusterId = "amqp.cluster-id";
    public const string HeaderTypes = "amqp.header-types";
    public const string HiddenKey = "amqp.bcc";
    public const string ViaTopic = "amqp.via-topic";
    public const string Receipt = "amqp.receipt";
    public const string Resent = "amqp.resent";
    public const string Republished = "amqp.republished";
    public const string Schedule = "amqp.schedule";
    public const string Subject = "amqp.subject";
    public const string To = "amqp.to";
    public const string GroupId = "amqp.group-id";
    public const string ReplyToGroupId = "amqp.reply-to-group-id";
    public const string ScheduledTime = "amqp.scheduled-time";
    public const string DeadLetterSource = "amqp.dead-letter-source";
    public const string Sections = "amqp.sections";
    public const string Origin = "amqp.origin";
    public const string Hops = "amqp.hops";
    public const string Note = "amqp.note";
    public const string Body = "amqp.body";
}
