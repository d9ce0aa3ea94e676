using System.Buffers;
using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Wire;
using ActorBroker.Services.Runtime.Connections;

namespace ActorBroker.Amqp.Connections;

/// <summary>Moves bytes between a stream and a connection's state machine. It holds no buffer while the client is idle.</summary>
internal sealed class ConnectionPump
{
    public const int TickMs = 500;

    private const int ReadBytes = 128 * 1024;

    private readonly Stream stream;
    private readonly ConnectionMailbox mailbox;
    private readonly IPumpedConnection connection;
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Action onRead;
    private readonly Action onTick;

    // A read in progress owns these three.
    private byte[] input = [];
    private int inputLength;
    private bool hasInputEnded;

    private bool isReading;
    private bool isWriting;
    private bool hasUnprocessedInput;

    public ConnectionPump(Stream stream, Func<SerialMailbox, IPumpedConnection> create)
    {
        mailbox = new(EndTurn, error => connection!.Fail(error)) { ResumesAwaits = true };
        (this.stream, connection, onRead) = (stream, create(mailbox), OnRead);
        onTick = () => connection.Tick(TickMs);
    }

    public Task Completion => finished.Task;

    /// <summary>Serves a client that has sent its protocol header, until the stream can be closed.</summary>
    /// <param name="closing">Closes the connection with an error for the client.</param>
    public async Task RunAsync(CancellationToken closing)
    {
        mailbox.Dispatch(connection.Start);
        using var registration = closing.Register(() => mailbox.Post(connection.OnExpired));
        await finished.Task.ConfigureAwait(false);
    }

    /// <summary>Advances the connection's timers by <see cref="TickMs"/>. Any thread may call it.</summary>
    public void Tick() => mailbox.Post(onTick);

    private void EndTurn()
    {
        if (hasUnprocessedInput && !connection.IsBusy)
        {
            ProcessInput();
        }

        do
        {
            connection.EndTurn();
        }
        while (TryWrite());

        if (connection.IsFinished)
        {
            finished.TrySetResult();
        }
        else if (!isReading && !hasInputEnded && connection.WantsInput)
        {
            isReading = true;
            _ = ReadAsync();
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            if (inputLength == 0)
            {
                _ = await stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
            }

            if (inputLength == input.Length)
            {
                var larger = ArrayPool<byte>.Shared.Rent(Math.Max(ReadBytes, 2 * inputLength));
                input.CopyTo(larger, 0);
                ReplaceInput(larger);
            }

            var count = await stream.ReadAsync(input.AsMemory(inputLength)).ConfigureAwait(false);
            (inputLength, hasInputEnded) = (inputLength + count, count == 0);
        }
        catch (Exception)
        {
            // TLS and sockets report a lost connection with many types of exception.
            hasInputEnded = true;
        }

        mailbox.Dispatch(onRead);
    }

    private void OnRead()
    {
        isReading = false;
        if (hasInputEnded)
        {
            ReplaceInput([]);
            connection.OnInputEnded();
        }
        else
        {
            ProcessInput();
        }
    }

    private void ProcessInput()
    {
        // After an unexpected exception, the same frames must not be executed again.
        var received = input.AsSpan(0, inputLength);
        (inputLength, hasUnprocessedInput) = (0, false);
        var rest = received[connection.Receive(received)..];
        rest.CopyTo(input);
        (inputLength, hasUnprocessedInput) = (rest.Length, connection.IsBusy);
        if (rest.IsEmpty)
        {
            ReplaceInput([]);
        }
    }

    private void ReplaceInput(byte[] next)
    {
        if (input.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(input);
        }

        input = next;
    }

    /// <returns>Whether output was written without waiting.</returns>
    private bool TryWrite()
    {
        if (isWriting || !connection.Output.TryTake(out var segment))
        {
            return false;
        }

        isWriting = true;
        _ = WriteAsync(segment);
        return !isWriting;
    }

    private async Task WriteAsync(ArraySegment<byte> segment)
    {
        try
        {
            await stream.WriteAsync(segment);
        }
        catch (Exception)
        {
            connection.OnOutputFailed();
        }

        AmqpWriter.Release(segment);
        connection.OnSent(segment.Count);
        isWriting = false;
    }
}
