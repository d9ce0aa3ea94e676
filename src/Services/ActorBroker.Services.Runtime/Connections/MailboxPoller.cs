using System.Runtime.Versioning;
using ActorBroker.Network;
using ActorBroker.Platform;

namespace ActorBroker.Services.Runtime.Connections;

/// <summary>Reads the connections of one mailbox in batches. It waits for more input only when the mailbox has taken a batch.</summary>
/// <remarks>It has no effect on platforms other than Linux. This class is thread-safe.</remarks>
/// <param name="fail">Gets the error with which polling has stopped.</param>
internal sealed class MailboxPoller(SerialMailbox mailbox, Action<Exception> fail) : IDisposable
{
    private readonly CountedLock gate = new();
    private SocketWatch.Group? group;
    private volatile bool isDisposed;

    /// <summary>Takes over a socket's own stream. No read may be in progress.</summary>
    /// <exception cref="IOException">The process has no descriptor left.</exception>
    public void Add(Stream stream)
    {
        using (gate.Enter())
        {
            if (!SocketWatch.IsThere || isDisposed || stream is not PolledStream polled)
            {
                return;
            }

            if (group is null)
            {
                group = new();
                mailbox.Post(Wait);
            }

            polled.Join(group);
        }
    }

    /// <summary>Stops polling. A read in progress ends when its stream is disposed.</summary>
    public void Dispose()
    {
        using (gate.Enter())
        {
            isDisposed = true;
            group?.Dispose();
        }
    }

    [SupportedOSPlatform("linux")]
    private void Poll()
    {
        using var chain = WorkChain.Services.Begin();
        try
        {
            if (group!.Poll())
            {
                ThreadPool.UnsafeQueueUserWorkItem(static poller => poller.Poll(), this, preferLocal: false);
            }
            else
            {
                mailbox.Post(Wait);
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    [SupportedOSPlatform("linux")]
    private void Wait()
    {
        try
        {
#pragma warning disable CA2012 // It has no result, and an await could continue in the mailbox.
            group!.WaitAsync().ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Poll);
#pragma warning restore CA2012
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    private void Fail(Exception error)
    {
        if (!isDisposed)
        {
            fail(error);
        }
    }
}
