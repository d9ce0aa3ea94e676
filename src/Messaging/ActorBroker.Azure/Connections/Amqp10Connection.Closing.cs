using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using Amqp.Framing;
using Amqp.Sasl;

namespace ActorBroker.Azure.Connections;

internal sealed partial class Amqp10Connection
{
    /// <summary>How long the client has to read the last frames and to confirm the close.</summary>
    private const int LingerMs = 2000;

    /// <summary>How long the links have to store the client's last messages and settlements.</summary>
    private const int EndTimeoutMs = 15_000;

    private readonly TaskCompletionSource endTimeout = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool isEnding;
    private bool hasEnded;
    private bool hasLostFraming;
    private bool hasClientClosed;
    private bool hasInputEnded;
    private bool hasOutputFailed;
    private int endingMs;
    private int lingeringMs;

    /// <remarks>Closing the socket while the client still sends would reset it, and lose the error.</remarks>
    public bool IsFinished => hasEnded && (lingeringMs >= LingerMs || ((hasInputEnded || hasClientClosed) && host.UnsentBytes == 0));

    public void Disconnect(string reason) => mailbox.Post(() => Fail(new ConditionException(Conditions.ConnectionForced, reason)));

    public void OnExpired() => Fail(endpoint.Context.Stopping.IsCancellationRequested
        ? new ConditionException(Conditions.ConnectionForced, "The node is stopping.")
        : new(Conditions.Unauthorized, access.IsTrusted
            ? "The credential has expired or was revoked."
            : "The client has not authenticated, or put a valid token, in time."));

    public void Fail(Exception error)
    {
        var known = errors.Translate(error);
        if (!Output.IsMuted)
        {
            AzureTrace.Closing(errors.Logger, Name, known.Message);
            SendClose(known);
        }

        BeginEnding();
    }

    public void OnInputEnded()
    {
        // A client may shut down its side directly after its close, and still read the response.
        Output.IsMuted |= !hasClientClosed;
        hasInputEnded = true;
        BeginEnding();
    }

    public void OnOutputFailed() => Output.IsMuted = hasOutputFailed = true;

    private void OnClientClose()
    {
        hasClientClosed = true;
        BeginEnding();
    }

    private void SendClose(ConditionException? error)
    {
        if (phase == Phase.Sasl)
        {
            WriteSasl(new SaslOutcome { Code = error?.Status is 429 or >= 500 ? SaslCode.SysTemp : SaslCode.Auth, AdditionalData = null });
        }
        else if (phase != Phase.Header)
        {
            // An error during the handshake also needs an open first.
            SendOpen();
            frames.Write(0, new Close { Error = error is null ? null : frames.ErrorOf(error) });
        }

        Output.IsMuted = true;
    }

    private void TickClosing(int elapsedMs)
    {
        if (isEnding && (endingMs += elapsedMs) >= EndTimeoutMs)
        {
            endTimeout.TrySetResult();
        }

        if ((hasEnded || hasOutputFailed) && (lingeringMs += elapsedMs) >= LingerMs)
        {
            BeginEnding();
        }
    }

    private void BeginEnding()
    {
        if (!isEnding)
        {
            isEnding = true;
            _ = EndAsync();
        }
    }

    /// <summary>Confirms the client's close only after its messages and settlements are stored.</summary>
    private async Task EndAsync()
    {
        var ended = Task.WhenAll([.. endingSessions, .. sessions.Values.Select(static session => session.EndAsync())]);
        await Task.WhenAny(ended, endTimeout.Task);
        await access.CloseAsync();
        if (!Output.IsMuted)
        {
            SendClose(
                ended.IsCompleted ? null : new(Conditions.Timeout, "Some messages or settlements are not yet stored, and may be lost."));
        }

        hasEnded = true;
    }
}
