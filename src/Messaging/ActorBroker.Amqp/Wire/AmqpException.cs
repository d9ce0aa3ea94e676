using System.Text.Json;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Wire;

/// <summary>The reply codes of AMQP 0-9-1.</summary>
internal enum ReplyCode : ushort
{
    NoRoute = 312,
    ConnectionForced = 320,
    AccessRefused = 403,
    NotFound = 404,
    ResourceLocked = 405,
    PreconditionFailed = 406,
    FrameError = 501,
    SyntaxError = 502,
    CommandInvalid = 503,
    ChannelError = 504,
    UnexpectedFrame = 505,
    ResourceError = 506,
    NotAllowed = 530,
    NotImplemented = 540,
    InternalError = 541,
}

/// <summary>An error that closes a channel or the connection.</summary>
internal sealed class AmqpException(ReplyCode code, string detail)
    : Exception($"{JsonNamingPolicy.SnakeCaseUpper.ConvertName(code.ToString())} - {detail}")
{
    public ReplyCode Code => code;

    /// <summary>Gets or sets the method that has failed; 0 if no method is the cause.</summary>
    public MethodId Method { get; set; }

    /// <summary>Gets whether the error closes only the channel on which it occurs.</summary>
    public bool IsSoft => code is >= ReplyCode.AccessRefused and <= ReplyCode.PreconditionFailed;

    public static AmqpException Invalid(string detail) => new(ReplyCode.PreconditionFailed, detail);

    /// <summary>An unavailable queue closes the connection, because clients recover connections and do not reopen channels.</summary>
    public static AmqpException From(QueueException error) => new(
        error.Kind switch
        {
            QueueError.PreconditionFailed => ReplyCode.PreconditionFailed,
            QueueError.AccessRefused => ReplyCode.AccessRefused,
            QueueError.NotFound => ReplyCode.NotFound,
            QueueError.ResourceLocked => ReplyCode.ResourceLocked,
            QueueError.NotImplemented => ReplyCode.NotImplemented,
            _ => ReplyCode.InternalError,
        },
        error.Message);
}
