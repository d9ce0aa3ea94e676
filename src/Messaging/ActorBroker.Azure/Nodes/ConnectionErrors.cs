using ActorBroker.Azure.Wire;
using Amqp.Framing;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Azure.Nodes;

/// <summary>Translates the exceptions of one connection for its client, and logs the unexpected ones.</summary>
internal sealed class ConnectionErrors(string connection, ILogger logger, FrameWriter frames)
{
    public string Connection => connection;

    public ILogger Logger => logger;

    public ConditionException Translate(Exception error)
    {
        if (ConditionException.From(error) is { } known)
        {
            return known;
        }

        AzureTrace.Failed(logger, connection, error);
        return new(Conditions.InternalError, "The operation failed unexpectedly. The node's log has the details.", 500);
    }

    public Error ErrorOf(Exception error) => frames.ErrorOf(Translate(error));

    public Rejected Reject(Exception error) => new() { Error = ErrorOf(error) };
}
