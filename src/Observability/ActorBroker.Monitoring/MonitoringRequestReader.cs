using System.Net.Sockets;
using System.Text;

namespace ActorBroker.Monitoring;

/// <summary>Reads the requests of one connection, which may be pipelined, and discards their bodies.</summary>
internal sealed class MonitoringRequestReader(Socket socket)
{
    private const int MaxHeadBytes = 8 * 1024;

    private readonly byte[] buffer = new byte[MaxHeadBytes];
    private Memory<byte> unread;
    private long bodyLength;

    /// <summary>Returns the next request, or null if the client disconnected or the head is too large.</summary>
    public async Task<MonitoringRequest?> ReadAsync(CancellationToken cancellation)
    {
        await SkipAsync(bodyLength, cancellation).ConfigureAwait(false);
        var lines = new List<string>();
        for (var headBytes = 0; headBytes <= MaxHeadBytes;)
        {
            var length = unread.Span.IndexOf((byte)'\n') + 1;
            if (length == 0 && !await ReceiveAsync(cancellation).ConfigureAwait(false))
            {
                break;
            }

            var line = Encoding.Latin1.GetString(unread.Span[..length]).TrimEnd('\r', '\n');
            unread = unread[length..];
            headBytes += length;
            if (line.Length > 0)
            {
                lines.Add(line);
            }
            else if (length > 0 && lines.Count > 0)
            {
                var request = MonitoringRequest.Parse(lines);
                bodyLength = request.BodyLength;
                return request;
            }
        }

        return null;
    }

    /// <summary>Discards input until the client closes its side.</summary>
    public Task DrainAsync(CancellationToken cancellation) => SkipAsync(long.MaxValue, cancellation);

    private async Task SkipAsync(long count, CancellationToken cancellation)
    {
        while (count > 0 && (!unread.IsEmpty || await ReceiveAsync(cancellation).ConfigureAwait(false)))
        {
            var skipped = (int)Math.Min(count, unread.Length);
            unread = unread[skipped..];
            count -= skipped;
        }
    }

    private async Task<bool> ReceiveAsync(CancellationToken cancellation)
    {
        unread.CopyTo(buffer);
        var free = buffer.AsMemory(unread.Length);
        var received = free.IsEmpty ? 0 : await socket.ReceiveAsync(free, cancellation).ConfigureAwait(false);
        unread = buffer.AsMemory(0, unread.Length + received);
        return received > 0;
    }
}
