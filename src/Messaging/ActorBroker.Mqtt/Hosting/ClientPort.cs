using System.Buffers;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Connections;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>Connects a <see cref="ClientConnection"/> to its <see cref="ConnectionLoop"/>, in the actor of its session.</summary>
internal sealed class ClientPort : IClientPort, ISharingOutput, IConnectionProtocol
{
    private const int IdleBytes = 256;
    private const int BusyBytes = 32 << 10;
    private const int MinOutputBytes = 512;

    private readonly ServiceConnection accepted;
    private readonly ClientStream stream;
    private readonly SerialMailbox mailbox;
    private readonly ConnectionLoop loop;
    private ClientConnection connection = null!;
    private byte[] output = [];
    private int outputLength;

    /// <summary>A turn usually sends as much as the last one, so its buffer need not grow step by step.</summary>
    private int firstOutputBytes = MinOutputBytes;

    /// <summary>A payload that belongs at an index of the output. Further deliveries wait until it is sent.</summary>
    private (int Index, ReadOnlyMemory<byte> Bytes) shared;
    private int sendingLength;
    private bool wantsWake;
    private bool isResuming;
    private bool hasInputEnded;
    private bool isShutDown;

    /// <summary>Null until the connection is closed.</summary>
    private (TaskCompletionSource Input, TaskCompletionSource Output)? ends;

    public ClientPort(ServiceConnection accepted, ClientStream stream, SerialMailbox mailbox)
    {
        this.accepted = accepted;
        this.stream = stream;
        this.mailbox = mailbox;
        loop = new(stream, mailbox, this, IdleBytes, BusyBytes) { Gate = new(() => Memory.Input, () => mailbox.Post(Resume)) };
    }

    public string Address => $"{accepted.RemoteEndPoint}";

    public string Transport => stream.Transport;

    public int UnsentBytes => outputLength + shared.Bytes.Length + sendingLength;

    public ConnectionMemory Memory => accepted.Memory;

    public (long Storing, long Partial) InputBytes => (connection.Session?.Inbox.MemoryBytes ?? 0, 0);

    public bool AwaitsMemory { get; set; }

    public bool IsBusy => !IsClosed && connection.IsPaused;

    public bool WantsInput => !IsBusy;

    /// <summary>Gets a source that completes when the session has closed the connection.</summary>
    public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes when the output is sent, and the client has closed its side too.</summary>
    public Task Drained { get; private set; } = Task.CompletedTask;

    private bool IsClosed => ends is not null;

    public void Start(ClientConnection started)
    {
        connection = started;
        loop.Read();
    }

    /// <summary>Closes the connection. Any thread may call it.</summary>
    public void Abort(ReasonCode code, string reason) => mailbox.Post(() => connection.Close(code, reason));

    public Task<IClientIdentity> AuthenticateAsync(string clientId, string? user, byte[]? password)
    {
        accepted.Identify("MQTT", clientId);
        return KafkaIdentity.AuthenticateAsync(accepted, user, password);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (output.Length - outputLength < Math.Max(1, sizeHint))
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(firstOutputBytes, Math.Max(2 * output.Length, outputLength + sizeHint)));
            output.AsSpan(0, outputLength).CopyTo(larger);
            if (output.Length > 0)
            {
                ArrayPool<byte>.Shared.Return(output);
            }

            output = larger;
        }

        return output.AsMemory(outputLength);
    }

    public void Advance(int count) => outputLength += count;

    public void Share(ReadOnlyMemory<byte> bytes)
    {
        if (shared.Bytes.IsEmpty)
        {
            shared = (outputLength, bytes);
        }
        else
        {
            this.Write(bytes.Span);
        }
    }

    public void Flush(bool awaitsRoom)
    {
        loop.TryWrite();
        wantsWake |= awaitsRoom || outputLength > 0;
        WakeIfSent();
        loop.Read();
    }

    public void Resume()
    {
        if (!isResuming)
        {
            isResuming = true;
            mailbox.Post(OfferAgain);
        }
    }

    public void Close()
    {
        ends = (new(), new());
        Drained = Task.WhenAll(hasInputEnded ? Task.CompletedTask : ends.Value.Input.Task, ends.Value.Output.Task);
        Closed.SetResult();
        Resume();
        FinishOutput();
    }

    public int Receive(ReadOnlySpan<byte> bytes)
    {
        if (!IsClosed)
        {
            return connection.Receive(bytes);
        }

        // Closing a socket with unread input resets it, and the client would lose the last packets.
        Resume();
        return bytes.Length;
    }

    public bool TryTakeOutput(out OutputSegment segment)
    {
        segment = new(new(output, 0, outputLength), shared.Bytes, shared.Index);
        if (outputLength == 0)
        {
            return false;
        }

        sendingLength = segment.Length;
        firstOutputBytes = Math.Clamp(outputLength, MinOutputBytes, BusyBytes);
        output = [];
        outputLength = 0;
        shared = default;
        return true;
    }

    public void OnSent(int count)
    {
        sendingLength = 0;
        WakeIfSent();
    }

    public void OnInputEnded()
    {
        hasInputEnded = true;
        ends?.Input.SetResult();
        connection.OnInputEnded();
    }

    public void OnOutputFailed()
    {
        // The connection ends with its input, which may still have messages and DISCONNECT.
    }

    private void OfferAgain()
    {
        isResuming = false;
        loop.OfferWaitingInput();
        loop.Read();
    }

    /// <summary>The connection continues in the next turn, so that a fast reader does not hold up the other sessions.</summary>
    private void WakeIfSent()
    {
        if (wantsWake && sendingLength == 0)
        {
            wantsWake = false;
            mailbox.Post(IsClosed ? FinishOutput : connection.Wake);
        }
    }

    private void FinishOutput()
    {
        loop.TryWrite();
        wantsWake = UnsentBytes > 0;
        if (!wantsWake && !isShutDown)
        {
            isShutDown = true;
            _ = ShutDownAsync();
        }
    }

    private async Task ShutDownAsync()
    {
        await stream.ShutDownAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ends!.Value.Output.SetResult();
    }
}
