using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Channels;

namespace ActorBroker.QueueSimulation;

/// <summary>One end of a connection between two nodes. Bytes arrive in order, after random delays.</summary>
internal sealed partial class SimulatedTunnel(Timeline timeline, SimulatedProcess owner) : Stream
{
    private readonly Channel<byte[]> input = Channel.CreateUnbounded<byte[]>();
    private ReadOnlyMemory<byte> unread;
    private long lastArrivalMs;
    private bool isBroken;

    public SimulatedTunnel Other { get; set; } = null!;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    private SimulatedProcess Owner => owner;

    /// <summary>Loses what is in flight. The two ends notice it at different times.</summary>
    public void Break()
    {
        foreach (var end in (SimulatedTunnel[])[this, Other])
        {
            end.isBroken = true;
            end.Owner.After(end.Owner.Latency(1) % 7 * 20, () => end.input.Writer.TryComplete());
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // Disposal ends the read, so it needs no token.
        if (unread.IsEmpty && await input.Reader.WaitToReadAsync(CancellationToken.None) && input.Reader.TryRead(out var next))
        {
            unread = next;
        }

        var count = Math.Min(unread.Length, buffer.Length);
        unread[..count].CopyTo(buffer);
        unread = unread[count..];
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var bytes = buffer.ToArray();
        Send(() =>
        {
            if (Other.input.Writer.TryWrite(bytes) && timeline.IsTraced)
            {
                timeline.Trace($"  {owner.Id} -> {Other.Owner.Id} {string.Join(' ', Json().Matches(Encoding.Latin1.GetString(bytes)))}");
            }
        });
        return default;
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (input.Writer.TryComplete())
        {
            Send(() => Other.input.Writer.TryComplete());
        }

        base.Dispose(disposing);
    }

    [GeneratedRegex("""\{"kind[ -~]*""")]
    private static partial Regex Json();

    private void Send(Action arrive)
    {
        lastArrivalMs = Math.Max(lastArrivalMs, timeline.NowMs + owner.Latency(1 + Other.Owner.Id));
        Other.Owner.After(lastArrivalMs - timeline.NowMs, () => (isBroken ? null : arrive)?.Invoke());
    }
}
