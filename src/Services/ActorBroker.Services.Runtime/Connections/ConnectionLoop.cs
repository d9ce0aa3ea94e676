using System.Buffers;
using System.Runtime.CompilerServices;
using ActorBroker.Platform;

namespace ActorBroker.Services.Runtime.Connections;

/// <summary>Moves bytes between a client and a protocol's state machine, for AMQP 0-9-1, AMQP 1.0 and MQTT.</summary>
/// <remarks>
/// Its owner calls it in the mailbox, at the end of each turn that concerns the connection. Only a read or a write in progress runs
/// elsewhere. A protocol that wants no input, because of a quota or a limit, holds its client back through TCP's flow control.
/// </remarks>
internal sealed class ConnectionLoop
{
    /// <summary>The pool would keep dozens of each larger size.</summary>
    private const int MaxPooledBytes = 256 << 10;

    private readonly ClientTransport transport;
    private readonly SerialMailbox mailbox;
    private readonly IConnectionProtocol protocol;
    private readonly byte[] idleInput;
    private readonly int busyBytes;
    private readonly Action endRead;
    private readonly Action onRead;

    // A read in progress owns these three.
    private ConfiguredValueTaskAwaitable<int>.ConfiguredValueTaskAwaiter read;
    private byte[] input;
    private int readCount;

    private int inputStart;
    private int inputEnd;
    private int keptBufferBytes;
    private bool wasFull;
    private bool isReading;
    private bool isWriting;
    private bool hasInputEnded;
    private bool hasWaitingInput;

    /// <param name="idleBytes">The input buffer of an idle client. With 0, it has none, and a read costs another system call.</param>
    /// <param name="busyBytes">The minimum size of the pooled buffer for more input.</param>
    public ConnectionLoop(ClientTransport transport, SerialMailbox mailbox, IConnectionProtocol protocol, int idleBytes, int busyBytes)
    {
        this.transport = transport;
        this.mailbox = mailbox;
        this.protocol = protocol;
        this.busyBytes = busyBytes;
        input = idleInput = new byte[idleBytes];
        endRead = EndRead;
        onRead = OnRead;
    }

    /// <summary>Gets the gate of the memory budget; null for no limit.</summary>
    public InputGate? Gate { get; init; }

    /// <summary>Offers the input again that a busy protocol has left.</summary>
    public void OfferWaitingInput()
    {
        if (hasWaitingInput)
        {
            Offer();
        }
    }

    /// <summary>Starts a read if the protocol wants input and none is in progress.</summary>
    public void Read()
    {
        UpdateGate();
        if (isReading || hasInputEnded || hasWaitingInput)
        {
            return;
        }

        // An incomplete frame needs the budget only when its buffer must grow.
        if (!MayProceed(inputEnd - inputStart == input.Length ? 0 : keptBufferBytes) || !protocol.WantsInput)
        {
            return;
        }

        // The buffer grows with the bytes that arrive, and not with the length that a frame claims.
        var kept = inputEnd - inputStart;
        MoveInput(kept == 0 && !wasFull ? idleInput
            : kept == input.Length || input == idleInput ? Rent(2 * kept)
            : input);
        keptBufferBytes = kept == 0 ? 0 : input.Length;
        UpdateGate();
        isReading = true;
        BeginRead();
    }

    /// <summary>Starts a write if the protocol has output and none is in progress. Returns whether one has already ended.</summary>
    public bool TryWrite()
    {
        if (isWriting || !protocol.TryTakeOutput(out var segment))
        {
            return false;
        }

        isWriting = true;
        var writing = WriteAsync(segment);
        if (writing.IsCompleted)
        {
            OnWritten(segment.Length, writing.Result);
            return true;
        }

        _ = EndWriteAsync(writing, segment.Length);
        return false;
    }

    private byte[] Rent(int minBytes) => minBytes > MaxPooledBytes
        ? GC.AllocateUninitializedArray<byte>(minBytes)
        : ArrayPool<byte>.Shared.Rent(Math.Max(minBytes, Gate?.IsShort == true ? InputGate.FreeBytes : busyBytes));

    private void UpdateGate()
    {
        var (storing, partial) = protocol.InputBytes;
        Gate?.Update(storing, partial + keptBufferBytes);
    }

    private bool MayProceed(long bufferBytes)
    {
        protocol.AwaitsMemory = Gate?.MayProceed(bufferBytes) == false;
        return !protocol.AwaitsMemory;
    }

    private void BeginRead()
    {
        try
        {
#pragma warning disable CA2012 // Its result is taken once. An async method would allocate for every read.
            read = transport.ReadAsync(input.AsMemory(inputEnd)).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        }
        catch (Exception)
        {
            // TLS and sockets report a lost connection with many types of exception.
            read = default;
        }

        if (read.IsCompleted)
        {
            EndRead();
        }
        else
        {
            read.UnsafeOnCompleted(endRead);
        }
    }

    private void EndRead()
    {
        try
        {
            readCount = read.GetResult();
        }
        catch (Exception)
        {
            readCount = -1;
        }

        if (readCount == 0 && input.Length == 0)
        {
            // A read without a buffer only waits for input.
            input = Rent(0);
            BeginRead();
        }
        else if (WorkChain.Services.IsOpen)
        {
            // The mailbox runs once for all the sockets that this thread reads.
            mailbox.Post(onRead);
        }
        else
        {
            mailbox.Dispatch(onRead);
        }
    }

    private void OnRead()
    {
        isReading = false;
        if (readCount > 0)
        {
            inputEnd += readCount;
            wasFull = inputEnd == input.Length;
            Offer();
            return;
        }

        hasInputEnded = true;
        inputStart = inputEnd;
        MoveInput(idleInput);
        protocol.OnInputEnded();
    }

    private void Offer()
    {
        // The budget may have run out during the read, and one frame can make a large message's buffer grow.
        UpdateGate();
        hasWaitingInput = !MayProceed(keptBufferBytes);
        keptBufferBytes = input.Length;
        if (hasWaitingInput)
        {
            return;
        }

        // After an unexpected exception, the same frames must not be executed again.
        var start = inputStart;
        inputStart = inputEnd;
        inputStart = start + protocol.Receive(input.AsSpan(start..inputEnd));
        hasWaitingInput = protocol.IsBusy;
        if (inputStart == inputEnd)
        {
            MoveInput(idleInput);
        }
    }

    private void MoveInput(byte[] target)
    {
        input.AsSpan(inputStart..inputEnd).CopyTo(target);
        if (input != target && input != idleInput && input.Length <= MaxPooledBytes)
        {
            ArrayPool<byte>.Shared.Return(input);
        }

        keptBufferBytes = target == idleInput ? 0 : target.Length;
        input = target;
        inputEnd -= inputStart;
        inputStart = 0;
    }

    /// <returns>Whether the write has succeeded.</returns>
    private async Task<bool> WriteAsync(OutputSegment segment)
    {
        try
        {
            if (!segment.Payload.IsEmpty)
            {
                await transport.WriteFramesAsync(segment.Frames[..segment.PayloadIndex]).ConfigureAwait(false);
                await transport.WriteAsync(segment.Payload).ConfigureAwait(false);
            }

            if (segment.PayloadIndex < segment.Frames.Count)
            {
                await transport.WriteFramesAsync(segment.Frames[segment.PayloadIndex..]).ConfigureAwait(false);
            }

            return true;
        }
        catch (Exception)
        {
            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(segment.Frames.Array!);
        }
    }

    private async Task EndWriteAsync(Task<bool> writing, int count)
    {
        var isWritten = await writing.ConfigureAwait(false);
        mailbox.Post(() => OnWritten(count, isWritten));
    }

    private void OnWritten(int count, bool isWritten)
    {
        isWriting = false;
        if (!isWritten)
        {
            protocol.OnOutputFailed();
        }

        protocol.OnSent(count);
    }
}
