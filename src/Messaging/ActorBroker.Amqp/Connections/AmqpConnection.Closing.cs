using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Wire;

namespace ActorBroker.Amqp.Connections;

internal sealed partial class AmqpConnection
{
    /// <summary>How long the client has to read the last frames and to confirm connection.close.</summary>
    private const int LingerMs = 2000;

    /// <summary>Leaves time for deleting exclusive queues after the channels have timed out.</summary>
    private const int EndTimeoutMs = AmqpChannel.CloseTimeoutMs + 5000;

    private readonly TaskCompletionSource endTimeout = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenRegistration queuesStopping;
    private bool isEnding;
    private bool hasEnded;
    private bool hasLostFraming;
    private bool hasClientClosed;
    private bool awaitsCloseOk;
    private bool hasInputEnded;
    private bool hasOutputFailed;
    private int endingMs;
    private int lingeringMs;

    /// <summary>Gets whether the transport can be closed.</summary>
    /// <remarks>Some clients send frames after connection.close. Closing the socket first would reset it, and lose the response.</remarks>
    public bool IsFinished => hasEnded && (lingeringMs >= LingerMs || (!AwaitsClient && !HasUnsentOutput));

    private bool AwaitsClient => !hasInputEnded && (awaitsCloseOk || hasClientClosed);

    private static AmqpException Shutdown => new(ReplyCode.ConnectionForced, "broker forced connection closure with reason 'shutdown'");

    private AmqpException Expiry => endpoint.Context.Stopping.IsCancellationRequested
        ? Shutdown
        : new(ReplyCode.ConnectionForced, caller is null ? "the login has timed out" : "the credential has expired or was revoked");

    public void Disconnect(string reason) => mailbox.Post(() => Fail(new AmqpException(ReplyCode.ConnectionForced, reason)));

    /// <summary>Reports that the service is stopping, or that the client's credential is not valid any more.</summary>
    public void OnExpired() => Fail(Expiry);

    public void Fail(Exception error)
    {
        if (error is not AmqpException known)
        {
            AmqpTrace.ConnectionFailed(logger, Name, error);
            known = new(ReplyCode.InternalError, "the node's log has the details");
        }

        if (!Output.IsMuted)
        {
            AmqpTrace.Closing(logger, Name, known.Message);
            Output.Close(0, known);
            (Output.IsMuted, awaitsCloseOk) = (true, !hasClientClosed);
            if (hasClientClosed)
            {
                WriteCloseOk();
            }
        }

        End();
    }

    /// <summary>Reports that the client has closed its socket. The commands that have arrived are still executed.</summary>
    public void OnInputEnded()
    {
        // A client may shut down its side directly after connection.close, and still read the response.
        Output.IsMuted |= !hasClientClosed;
        hasInputEnded = true;
        End();
    }

    /// <summary>Reports that the client cannot be written to. What it has sent is read for a little longer.</summary>
    public void OnOutputFailed() => Output.IsMuted = hasOutputFailed = true;

    private void Abandon(string reason)
    {
        AmqpTrace.Closing(logger, Name, reason);
        lingeringMs = LingerMs;
        OnInputEnded();
    }

    private void OnClientClose()
    {
        hasClientClosed = true;
        End();
    }

    private void ReceiveWhileEnding(MethodId method)
    {
        if (awaitsCloseOk && method is MethodId.ConnectionClose or MethodId.ConnectionCloseOk)
        {
            awaitsCloseOk = false;
            if (method == MethodId.ConnectionClose)
            {
                WriteCloseOk();
            }
        }
    }

    private void WriteCloseOk()
    {
        Output.IsMuted = hasOutputFailed;
        Output.Method(0, MethodId.ConnectionCloseOk).End();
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
            End();
        }
    }

    private void End()
    {
        if (!isEnding)
        {
            isEnding = true;
            _ = EndAsync();
        }
    }

    /// <summary>Sends connection.close-ok only after the client's messages and acknowledgements are stored.</summary>
    private async Task EndAsync()
    {
        if (services is not null)
        {
            var open = channels.Values.ToList();
            await Task.WhenAny(Task.WhenAll(open.ConvertAll(static channel => channel.DetachAsync())), endTimeout.Task);
            await Task.WhenAny(services.Session.DisposeAsync().AsTask(), endTimeout.Task);
            queuesStopping.Unregister();
            if (services.UnreportedPublishes is > 0 and var count)
            {
                Fail(new AmqpException(ReplyCode.InternalError, $"{count} messages are not yet stored, and may be lost"));
            }
        }

        if (hasClientClosed && !Output.IsMuted)
        {
            WriteCloseOk();
        }

        hasEnded = true;
    }
}
