using System.Collections.Concurrent;
using ActorBroker.Sql.Analytics.Wire;

namespace ActorBroker.Sql.Analytics.Child;

/// <summary>The DuckDB process's end of the pipes. A thread keeps reading, so that the process notices when its parent is gone.</summary>
internal sealed class DuckDbChannel
{
    private readonly BlockingCollection<(DuckDbMessageKind Kind, byte[] Buffer, int Length)> received = [];
    private readonly Stream output = Console.OpenStandardOutput();
    private readonly ConcurrentBag<byte[]> spare = [];
    private byte[]? current;

    /// <param name="onClosed">Ends the process.</param>
    public DuckDbChannel(Action onClosed) => new Thread(() =>
    {
        ReadAll();
        onClosed();
    })
    { IsBackground = true }.Start();

    /// <summary>Waits for the next message, which is valid until the next call.</summary>
    public DuckDbMessage Receive()
    {
        if (current is not null)
        {
            spare.Add(current);
        }

        (var kind, current, var length) = received.Take();
        return new(kind, current.AsMemory(0, length));
    }

    public void Send(DuckDbMessageKind kind, params object?[] values)
    {
        var message = DuckDbMessage.Of(kind, values);
        output.Write([.. message.CreateHeader(), .. message.Payload.Span]);
    }

    private void ReadAll()
    {
        using var input = Console.OpenStandardInput();
        var header = new byte[DuckDbMessage.HeaderBytes];
        try
        {
            while (true)
            {
                input.ReadExactly(header);
                var (kind, length) = DuckDbMessage.ParseHeader(header);
                var buffer = spare.TryTake(out var used) && used.Length >= length ? used : new byte[length + (length / 4)];
                input.ReadExactly(buffer, 0, length);
                received.Add((kind, buffer, length));
            }
        }
        catch (IOException)
        {
            // The parent has closed the pipe, or has ended.
        }
    }
}
