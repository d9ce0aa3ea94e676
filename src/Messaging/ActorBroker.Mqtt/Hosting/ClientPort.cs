using System.Buffers;
using System.Runtime.CompilerServices;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>Moves bytes between a client and its connection in the engine. An idle client has only a small input buffer.</summary>
/// <remarks>Only a read or write in progress runs outside the mailbox.</remarks>
internal sealed class ClientPort : IClientPort, ISharingOutput
{
    private const int IdleBytes = 256;
    private const int BusyBytes = 32 << 10;
    private const int MinOutputBytes = 512;

    private readonly ServiceConnection accepted;
    private readonly ClientStream stream;
    private readonly SerialMailbox mailbox;
    private readonly PortWrites writes;
    private readonly byte[] idleInput = new byte[IdleBytes];
    private readonly Action onRead;
    private readonly Action process;
    private ClientConnection connection = null!;

    private ConfiguredValueTaskAwaitable<int>.ConfiguredValueTaskAwaiter read;
    private byte[] input;
    private int inputStart;
    private int inputEnd;
    private bool isReading;
    private bool isResuming;
    private bool wasFull;

    private byte[] output = [];
    private int outputLength;
    private byte[] sending = [];

    /// <summary>A payload that belongs at an index of the output. Further deliveries wait until it is sent.</summary>
    private (int Index, ReadOnlyMemory<byte> Bytes) shared;
    private (int Index, ReadOnlyMemory<byte> Bytes) sendingShared;
    private volatile int sendingLength;
    private int wantsWake;
    private bool isClosed;
    private bool isShutDown;

    public ClientPort(ServiceConnection accepted, ClientStream stream, SerialMailbox mailbox, PortWrites writes)
    {
        (this.accepted, this.stream, this.mailbox, this.writes, input, process) = (accepted, stream, mailbox, writes, idleInput, Process);
        onRead = () => mailbox.Dispatch(process);
    }

    public string Address => $"{accepted.RemoteEndPoint}";

    public string Transport => stream.Transport;

    public int UnsentBytes => outputLength + shared.Bytes.Length + sendingLength;

    /// <summary>Gets a source that completes when the engine has closed the connection.</summary>
    public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes when the output is sent, and the client has closed its side too.</summary>
    public Task Drained { get; private set; } = Task.CompletedTask;

    private TaskCompletionSource? InputEnded { get; set; }

    private TaskCompletionSource? OutputEnded { get; set; }

    private bool HasInputEnded { get; set; }

    public void Start(ClientConnection started)
    {
        connection = started;
        Read();
    }

    public void Abort(ReasonCode code, string reason) => mailbox.Post(() => connection.Close(code, reason));

    public Task<IClientIdentity> AuthenticateAsync(string? user, byte[]? password) =>
        KafkaIdentity.AuthenticateAsync(accepted, user, password);

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (output.Length - outputLength < Math.Max(1, sizeHint))
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(MinOutputBytes, Math.Max(2 * output.Length, outputLength + sizeHint)));
            output.AsSpan(0, outputLength).CopyTo(larger);
            Return(output);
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
        if (sendingLength == 0 && outputLength > 0)
        {
            (sending, sendingShared, sendingLength) = (output, shared, outputLength + shared.Bytes.Length);
            (output, outputLength, shared) = ([], 0, default);
            writes.Add(this);
        }

        if (awaitsRoom || outputLength > 0)
        {
            Interlocked.Exchange(ref wantsWake, 1);
            if (sendingLength == 0)
            {
                WakeIfWanted();
            }
        }
    }

    public void Resume()
    {
        if (!isReading && !isResuming)
        {
            isResuming = true;
            mailbox.Post(process);
        }
    }

    public void Close()
    {
        (isClosed, InputEnded, OutputEnded) = (true, new(), new());
        Drained = Task.WhenAll(HasInputEnded ? Task.CompletedTask : InputEnded.Task, OutputEnded.Task);
        Closed.SetResult();
        Resume();
        FinishOutput();
    }

    /// <summary>Writes the bytes that <see cref="Flush"/> has set aside. Any thread may call it.</summary>
    public async Task SendAsync()
    {
        try
        {
            var (index, payload) = sendingShared;
            if (!payload.IsEmpty)
            {
                await stream.WritePacketsAsync(sending.AsMemory(0, index)).ConfigureAwait(false);
                await stream.WriteAsync(payload).ConfigureAwait(false);
            }

            if (sending.AsMemory(index..(sendingLength - payload.Length)) is { IsEmpty: false } rest)
            {
                await stream.WritePacketsAsync(rest).ConfigureAwait(false);
            }
        }
        catch (Exception)
        {
            // The connection ends with its input, which may still have messages and DISCONNECT.
        }

        Return(sending);
        (sending, sendingShared, sendingLength) = ([], default, 0);
        WakeIfWanted();
    }

    private static void Return(byte[] buffer)
    {
        if (buffer.Length > IdleBytes)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private void WakeIfWanted()
    {
        if (Interlocked.Exchange(ref wantsWake, 0) == 1)
        {
            mailbox.Post(() => (isClosed ? FinishOutput : connection.Wake)());
        }
    }

    private void FinishOutput()
    {
        if (UnsentBytes > 0)
        {
            Flush(awaitsRoom: true);
        }
        else if (!isShutDown)
        {
            isShutDown = true;
            _ = ShutDownAsync();
        }

        async Task ShutDownAsync()
        {
            await stream.ShutDownAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            OutputEnded!.SetResult();
        }
    }

    private void Read()
    {
        // The buffer grows with the bytes that arrive, and not with the length that a packet claims.
        var kept = inputEnd - inputStart;
        var target = kept == 0 && !wasFull ? idleInput
            : kept == input.Length || input == idleInput ? ArrayPool<byte>.Shared.Rent(Math.Max(BusyBytes, 2 * kept))
            : input;
        input.AsSpan(inputStart, kept).CopyTo(target);
        Return(target == input ? [] : input);
        (input, inputStart, inputEnd, isReading) = (target, 0, kept, true);
        try
        {
#pragma warning disable CA2012 // Its result is taken once. An async method would allocate for every packet.
            read = stream.ReadAsync(input.AsMemory(kept)).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        }
        catch (Exception)
        {
            read = default; // TLS and sockets report a lost connection with many types of exception.
        }

        if (read.IsCompleted)
        {
            mailbox.Post(process);
        }
        else
        {
            read.UnsafeOnCompleted(onRead);
        }
    }

    private void Process()
    {
        if (isReading)
        {
            var count = TakeRead();
            (inputEnd, HasInputEnded) = (inputEnd + count, count == 0);
            wasFull = inputEnd == input.Length;
        }

        (isReading, isResuming) = (false, false);
        inputStart += isClosed ? inputEnd - inputStart : HasInputEnded ? 0 : connection.Receive(input.AsSpan(inputStart..inputEnd));
        if (HasInputEnded)
        {
            InputEnded?.TrySetResult();
            connection.OnInputEnded();
        }
        else if (isClosed || !connection.IsPaused)
        {
            Read();
        }
    }

    private int TakeRead()
    {
        try
        {
            return read.GetResult();
        }
        catch (Exception)
        {
            return 0;
        }
    }
}

/// <summary>Starts a turn's socket writes. Large numbers go to the thread pool, so that the engine does not wait for the kernel.</summary>
internal sealed class PortWrites
{
    private const int GroupSize = 128;

    private List<ClientPort> ports = [];

    public void Add(ClientPort port)
    {
        ports.Add(port);
        if (ports.Count == GroupSize)
        {
            ThreadPool.UnsafeQueueUserWorkItem(Send, ports, preferLocal: false);
            ports = new(GroupSize);
        }
    }

    public void EndTurn() => Send(ports);

    private static void Send(List<ClientPort> group)
    {
        group.ForEach(static port => _ = port.SendAsync());
        group.Clear();
    }
}
