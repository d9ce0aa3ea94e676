using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.WebConsole.Http;

/// <summary>Why a request was not done, for programs and for people.</summary>
/// <param name="Error">Kafka's name of the error, or a word of ours.</param>
/// <param name="Hint">What to do about it; null where that is plain.</param>
public sealed record Problem(string Error, string Message, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Hint = null);

/// <summary>Ends a request with an answer that says why.</summary>
internal sealed class ProblemException(int status, string error, string message, string? hint = null)
    : ServiceException(status, error, message, hint)
{
    public Problem Problem => new(Error, Message, Hint);

    public static ProblemException BadInput(string message, string? hint = null) => new(400, "BAD_INPUT", message, hint);

    public static ProblemException NotFound(string message) => new(404, "NOT_FOUND", message);

    public static ProblemException Conflict(string message, string? hint = null) => new(409, "CONFLICT", message, hint);

    /// <summary>For an error of a single item, which the client returns and does not throw.</summary>
    public static void ThrowIf(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
        {
            throw Of(new KafkaException(error, message));
        }
    }

    /// <summary>What the cluster refused.</summary>
    public static ProblemException Of(KafkaException refused) => new(StatusOf(refused.Error), refused.Error.KafkaName(), refused.Message);
}
