using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues.Core;

/// <summary>The log events of queues.</summary>
internal static partial class QueueTrace
{
    public const string Category = "ActorBroker.Queues";

    [LoggerMessage(8900, LogLevel.Error, "The {Queue} failed. A durable queue reloads its messages, and a transient one is deleted")]
    public static partial void QueueFailed(ILogger logger, string queue, Exception error);

    [LoggerMessage(8901, LogLevel.Information, "The {Queue} stopped on this node: {Reason}")]
    public static partial void QueueStopped(ILogger logger, string queue, string reason);

    [LoggerMessage(8902, LogLevel.Warning,
        "The log of {Queue} ends at offset {End}, before messages that were already delivered. Its remaining messages are redelivered")]
    public static partial void ProgressReset(ILogger logger, string queue, long end);

    [LoggerMessage(8903, LogLevel.Warning, "The topic {Topic} of {Queue} was missing, and has been created without messages")]
    public static partial void TopicRecreated(ILogger logger, string topic, string queue);

    [LoggerMessage(8904, LogLevel.Warning, "Deleting the transient {Queue} and its messages, because node {Node} has stopped")]
    public static partial void TransientQueueLost(ILogger logger, string queue, int node);

    [LoggerMessage(8905, LogLevel.Warning, "The {Queue} is dropping messages: {Reason}. Further drops are only counted")]
    public static partial void Dropping(ILogger logger, string queue, string reason);

    [LoggerMessage(8920, LogLevel.Warning, "The {Feed} is stuck, and keeps retrying: {Reason}")]
    public static partial void FeedStuck(ILogger logger, string feed, string reason);

    [LoggerMessage(8921, LogLevel.Warning, "The {Feed} has lost records: {Details}. Raise the topic's retention")]
    public static partial void FeedLostRecords(ILogger logger, string feed, string details);

    [LoggerMessage(8906, LogLevel.Debug, "The connection to the queues of node {Node} has closed: {Reason}")]
    public static partial void PeerClosed(ILogger logger, int node, string reason);

    [LoggerMessage(8907, LogLevel.Warning, "Failed to free the space of finished messages")]
    public static partial void CleaningFailed(ILogger logger, Exception error);

    [LoggerMessage(EventId = 8908, Message = "Deleted queue '{Queue}' in vhost '{VirtualHost}': {Reason}")]
    public static partial void QueueDeleted(ILogger logger, LogLevel level, string queue, string virtualHost, StoreExit reason);

    [LoggerMessage(8925, LogLevel.Warning, "The {Reader} cannot continue at its position: {Reason}")]
    public static partial void ReaderMoved(ILogger logger, string reader, LogBreak reason);

    [LoggerMessage(8915, LogLevel.Warning, "A creator has lost access, so {Problem}")]
    public static partial void FlowStopped(ILogger logger, string problem);

    [LoggerMessage(8916, LogLevel.Information, "This no longer applies: {Problem}")]
    public static partial void FlowResumed(ILogger logger, string problem);

    [LoggerMessage(8917, LogLevel.Warning, "Removed a binding from the {Exchange} to topic {Topic}, because the topic was deleted")]
    public static partial void TopicUnbound(ILogger logger, string exchange, string topic);

    [LoggerMessage(8918, LogLevel.Warning, "Dropping the delayed messages of the deleted {Exchange}")]
    public static partial void DelaysDropped(ILogger logger, string exchange);

    [LoggerMessage(8909, LogLevel.Warning,
        "Failed to annotate a message of {Queue}: its waiting messages already have {MaxBytes} bytes of annotations ({Count} so far)")]
    public static partial void AnnotationsOmitted(ILogger logger, string queue, int maxBytes, long count);
}
