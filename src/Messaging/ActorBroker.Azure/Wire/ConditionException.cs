using ActorBroker.Client;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Wire;

/// <summary>The error conditions of AMQP 1.0, and those that Azure adds.</summary>
internal static class Conditions
{
    public const string DecodeError = "amqp:decode-error";
    public const string FrameSizeTooSmall = "amqp:frame-size-too-small";
    public const string IllegalState = "amqp:illegal-state";
    public const string InternalError = "amqp:internal-error";
    public const string InvalidField = "amqp:invalid-field";
    public const string NotAllowed = "amqp:not-allowed";
    public const string NotFound = "amqp:not-found";
    public const string NotImplemented = "amqp:not-implemented";
    public const string ResourceDeleted = "amqp:resource-deleted";
    public const string ResourceLimitExceeded = "amqp:resource-limit-exceeded";
    public const string ResourceLocked = "amqp:resource-locked";
    public const string Unauthorized = "amqp:unauthorized-access";
    public const string ConnectionForced = "amqp:connection:forced";
    public const string FramingError = "amqp:connection:framing-error";
    public const string HandleInUse = "amqp:session:handle-in-use";
    public const string UnattachedHandle = "amqp:session:unattached-handle";
    public const string MessageSizeExceeded = "amqp:link:message-size-exceeded";
    public const string TransferLimitExceeded = "amqp:link:transfer-limit-exceeded";
    public const string TransactionRollback = "amqp:transaction:rollback";
    public const string UnknownTransaction = "amqp:transaction:unknown-id";
    public const string ArgumentError = "com.microsoft:argument-error";
    public const string EntityAlreadyExists = "com.microsoft:entity-already-exists";
    public const string EntityDisabled = "com.microsoft:entity-disabled";
    public const string MessageLockLost = "com.microsoft:message-lock-lost";
    public const string MessageNotFound = "com.microsoft:message-not-found";
    public const string ServerBusy = "com.microsoft:server-busy";
    public const string SessionCannotBeLocked = "com.microsoft:session-cannot-be-locked";
    public const string SessionLockLost = "com.microsoft:session-lock-lost";
    public const string Timeout = "com.microsoft:timeout";
}

/// <summary>An error for an AMQP 1.0 client. It fails the delivery, request, link or connection in whose processing it is thrown.</summary>
/// <param name="condition">Usually one of <see cref="Conditions"/>.</param>
/// <param name="status">The status code of a management response.</param>
internal sealed class ConditionException(string condition, string description, int status = 400) : Exception(description)
{
    public string Condition => condition;

    public int Status => status;

    public static ConditionException Malformed(string description) => new(Conditions.DecodeError, description);

    public static ConditionException Unsupported(string description) => new(Conditions.NotImplemented, description, 501);

    public static ConditionException OverLimit(string description) => new(Conditions.ResourceLimitExceeded, description, 403);

    /// <summary>Translates an error of the queues, the runtime or the Kafka client; null for an unexpected exception.</summary>
    public static ConditionException? From(Exception error) => error switch
    {
        ConditionException known => known,
        QueueException queue when Of(queue.Kind) is var (name, code) => new(name, error.Message, code),
        ServiceException service => new(Of(service.Status), error.Message, service.Status),
        KafkaException kafka => From(ServiceException.From(kafka)),
        global::Amqp.AmqpException => new(Conditions.InvalidField, $"A field has the wrong type: {error.Message}"),
        TimeoutException => new(Conditions.Timeout, error.Message, 408),
        OperationCanceledException or ObjectDisposedException => new(Conditions.ServerBusy, "The link or the node is closing.", 503),
        _ => null,
    };

    private static string Of(int status) => status switch
    {
        400 => Conditions.NotAllowed,
        401 or 403 => Conditions.Unauthorized,
        404 => Conditions.NotFound,
        413 => Conditions.MessageSizeExceeded,
        501 => Conditions.NotImplemented,
        _ => Conditions.ServerBusy,
    };

    private static (string Condition, int Status) Of(QueueError error) => error switch
    {
        QueueError.PreconditionFailed => (Conditions.ArgumentError, 400),
        QueueError.AccessRefused => (Conditions.Unauthorized, 401),
        QueueError.NotFound => (Conditions.NotFound, 404),
        QueueError.NotAllowed => (Conditions.NotAllowed, 400),
        QueueError.Disabled => (Conditions.EntityDisabled, 403),
        QueueError.AlreadyExists => (Conditions.EntityAlreadyExists, 409),
        QueueError.MessageLockLost => (Conditions.MessageLockLost, 410),
        QueueError.SessionLockLost => (Conditions.SessionLockLost, 410),
        QueueError.TooLarge => (Conditions.MessageSizeExceeded, 403),
        QueueError.MessageNotFound => (Conditions.MessageNotFound, 404),
        QueueError.ResourceLocked => (Conditions.ResourceLocked, 409),
        QueueError.NotImplemented => (Conditions.NotImplemented, 501),
        QueueError.Full => (Conditions.ResourceLimitExceeded, 403),

        // An unavailable entity may have executed the request, which server-busy would deny.
        QueueError.TimedOut or QueueError.Unavailable => (Conditions.Timeout, 408),
        _ => (Conditions.InternalError, 500),
    };
}
