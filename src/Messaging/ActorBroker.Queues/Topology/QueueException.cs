namespace ActorBroker.Queues.Topology;

/// <summary>The kinds of error. Each value is the HTTP status code.</summary>
internal enum QueueError
{
    PreconditionFailed = 400,
    AccessRefused = 403,
    NotFound = 404,
    ResourceLocked = 423,
    NotImplemented = 501,

    /// <summary>The operation timed out, and may have taken effect.</summary>
    Unavailable = 503,
}

/// <summary>A failed operation. Where RabbitMQ has the same error, the message is its text, because frameworks match on it.</summary>
internal sealed class QueueException(QueueError kind, string message)
    : ServiceException((int)kind, System.Text.Json.JsonNamingPolicy.SnakeCaseUpper.ConvertName(kind.ToString()), message)
{
    public QueueError Kind => kind;

    public static QueueException NoQueue(EntityName name) => new(QueueError.NotFound, $"no {name.AsQueue}");

    public static QueueException NoExchange(EntityName name) => new(QueueError.NotFound, $"no {name.AsExchange}");

    public static QueueException NoVirtualHost(string name) => new(QueueError.NotFound, $"vhost {name} not found");

    public static QueueException Invalid(string message) => new(QueueError.PreconditionFailed, message);
}
