namespace ActorBroker.Queues.Topology;

/// <summary>The kinds of error. Each value is the HTTP status code.</summary>
internal enum QueueError
{
    PreconditionFailed = 400,
    AccessRefused = 403,
    NotFound = 404,

    /// <summary>The entity's kind or settings do not permit the operation.</summary>
    NotAllowed = 405,

    /// <summary>The entity's status does not permit the operation.</summary>
    Disabled = 406,

    /// <summary>No session became available in time.</summary>
    TimedOut = 408,
    AlreadyExists = 409,
    MessageLockLost = 410,
    SessionLockLost = 412,
    TooLarge = 413,
    MessageNotFound = 416,

    /// <summary>Another client has the exclusive queue or the session, or has changed the entity meanwhile.</summary>
    ResourceLocked = 423,
    NotImplemented = 501,

    /// <summary>The operation timed out, and may have taken effect.</summary>
    Unavailable = 503,

    /// <summary>The entity has reached its maximum size.</summary>
    Full = 507,
}

/// <summary>A failed operation. Where RabbitMQ has the same error, the message is its text, because frameworks match on it.</summary>
internal sealed class QueueException(QueueError kind, string message)
    : ServiceException((int)kind, System.Text.Json.JsonNamingPolicy.SnakeCaseUpper.ConvertName(kind.ToString()), message)
{
    public QueueError Kind => kind;

    public static QueueException NoQueue(EntityName name) => new(QueueError.NotFound, $"no {name.AsQueue}");

    public static QueueException NoExchange(EntityName name) => new(QueueError.NotFound, $"no {name.AsExchange}");

    /// <summary>Azure's JavaScript SDK recognizes the text.</summary>
    public static QueueException NoEntity(string path) => new(QueueError.NotFound, $"The messaging entity '{path}' could not be found.");

    public static QueueException NoVirtualHost(string name) => new(QueueError.NotFound, $"vhost {name} not found");

    /// <summary>Azure's SDKs expect an exceeded quota, and RabbitMQ's clients a failed precondition.</summary>
    public static QueueException OverLimit(QueueDefinition queue, string reason) => queue.Bus is { } entity
        ? new(QueueError.Full, $"Cannot create the {entity.Description}: {reason}")
        : Invalid($"cannot declare {queue.Name.AsQueue}: {reason}");

    public static QueueException Protected(QueueDefinition queue) => Invalid(
        $"{queue.Name.AsQueue} is protected against deletion; to lift the protection, run actorbroker queues unprotect");

    public static QueueException Invalid(string message) => new(QueueError.PreconditionFailed, message);
}
