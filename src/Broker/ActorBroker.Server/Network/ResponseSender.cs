using ActorBroker.Network;
using System.Buffers;
using System.Runtime.CompilerServices;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Network;

/// <summary>Puts finished responses on the wire: small parts of several responses together, large ones from where they are, in memory or in a file.</summary>
internal sealed class ResponseSender(IByteTransport transport)
{
    /// <summary>Parts of at least this size are not copied together with others. Fewer bytes are, also those of a file: sendfile would be a call of its own, and part what is before and behind them into two more.</summary>
    private const int DirectBytes = 8 * 1024;

    private const int GatherBytes = 64 * 1024;

    private readonly List<FrameSegment> segments = [];
    private byte[] gathered = [];
    private int gatheredBytes;

    /// <summary>Sends the first <paramref name="count"/> responses; the result is the number of bytes.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<long> SendAsync(RequestContext?[] batch, int count)
    {
        if (count == 1 && batch[0]!.Response is { IsContiguous: true } only)
        {
            await transport.SendAsync(only.WrittenMemory, moreFollows: false).ConfigureAwait(false);
            return only.Length;
        }

        var total = 0L;
        try
        {
            for (var i = 0; i < count; i++)
            {
                batch[i]!.Response?.CopySegmentsTo(segments);
            }

            for (var i = 0; i < segments.Count; i++)
            {
                total += segments[i].Size;
                var sending = SendSegmentAsync(segments[i], moreFollows: i + 1 < segments.Count);
                if (!sending.IsCompletedSuccessfully)
                {
                    await sending.ConfigureAwait(false);
                }
            }

            await SendGatheredAsync(moreFollows: false).ConfigureAwait(false);
        }
        finally
        {
            segments.Clear();
            gatheredBytes = 0;
            if (gathered.Length > 0)
            {
                ArrayPool<byte>.Shared.Return(gathered);
                gathered = [];
            }
        }

        return total;
    }

    private ValueTask SendSegmentAsync(in FrameSegment segment, bool moreFollows)
    {
        if (segment.Size < DirectBytes && TryGather(segment))
        {
            return default;
        }

        return SendDirectAsync(segment, moreFollows);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendDirectAsync(FrameSegment segment, bool moreFollows)
    {
        await SendGatheredAsync(moreFollows: true).ConfigureAwait(false);
        if (segment.Size < DirectBytes)
        {
            TryGather(segment);
        }
        else if (segment.Payload is not { } payload)
        {
            await transport.SendAsync(segment.Memory, moreFollows).ConfigureAwait(false);
        }
        else if (payload.TryGetFile(out var file, out var position))
        {
            await transport.SendFileAsync(file, position, payload.Size, moreFollows).ConfigureAwait(false);
        }
        else
        {
            await SendCopyAsync(payload, moreFollows).ConfigureAwait(false);
        }
    }

    /// <summary>For payloads that are neither in memory nor in a file: made on demand, such as down-converted ones.</summary>
    private async ValueTask SendCopyAsync(RecordsPayload payload, bool moreFollows)
    {
        var copy = ArrayPool<byte>.Shared.Rent(payload.Size);
        try
        {
            payload.CopyTo(copy);
            await transport.SendAsync(copy.AsMemory(0, payload.Size), moreFollows).ConfigureAwait(false);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(copy);
        }
    }

    private bool TryGather(in FrameSegment segment)
    {
        if (gathered.Length == 0)
        {
            gathered = ArrayPool<byte>.Shared.Rent(GatherBytes);
        }

        if (segment.Size > gathered.Length - gatheredBytes)
        {
            return false;
        }

        var room = gathered.AsSpan(gatheredBytes, segment.Size);
        if (segment.Payload is { } payload)
        {
            payload.CopyTo(room);
        }
        else
        {
            segment.Memory.Span.CopyTo(room);
        }

        gatheredBytes += segment.Size;
        return true;
    }

    private ValueTask SendGatheredAsync(bool moreFollows)
    {
        var bytes = gatheredBytes;
        gatheredBytes = 0;
        return bytes == 0 ? default : transport.SendAsync(gathered.AsMemory(0, bytes), moreFollows);
    }
}
