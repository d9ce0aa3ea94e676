using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>The blocks that a node has in memory, for all its actors. The oldest are evicted. This class is thread-safe.</summary>
internal sealed class CachedBlocks(long maxBytes)
{
    private const int MaxBlocks = 4096;

    private readonly Lock gate = new();

    /// <summary>The blocks of each stream, in the order of their starts.</summary>
    private readonly Dictionary<int, List<LogBlock>> streams = [];
    private readonly Queue<(List<LogBlock> Stream, LogBlock Block, long Bytes)> byAge = [];
    private long bytes;

    public LogBlock? Find(StreamOffset position)
    {
        lock (gate)
        {
            var block = streams.TryGetValue(position.Stream, out var blocks) ? LastFrom(blocks, position.Offset) : null;
            return position.Offset < block?.End ? block : null;
        }
    }

    public void Add(int stream, LogBlock block)
    {
        lock (gate)
        {
            var blocks = streams.TryGetValue(stream, out var known) ? known : streams[stream] = [];
            if (LastFrom(blocks, block.Start)?.End >= block.End)
            {
                return;
            }

            var first = IndexAfter(blocks, block.Start - 1);
            blocks.RemoveRange(first, blocks.Skip(first).TakeWhile(later => later.End <= block.End).Count());
            blocks.Insert(first, block);
            var added = Math.Max(maxBytes / MaxBlocks, block.MeasureBytes());
            bytes += added;
            Evict();
            byAge.Enqueue((blocks, block, added));
        }
    }

    /// <summary>Returns the last block that starts at or before an offset. No block contains another, so it reaches furthest.</summary>
    private static LogBlock? LastFrom(List<LogBlock> blocks, long offset) =>
        IndexAfter(blocks, offset) is > 0 and var index ? blocks[index - 1] : null;

    /// <summary>Returns the index of the first block that starts after an offset.</summary>
    private static int IndexAfter(List<LogBlock> blocks, long offset)
    {
        var (low, high) = (0, blocks.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = blocks[middle].Start <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private void Evict()
    {
        while (bytes > maxBytes && byAge.TryDequeue(out var oldest))
        {
            bytes -= oldest.Bytes;
            var index = IndexAfter(oldest.Stream, oldest.Block.Start) - 1;
            if (index >= 0 && ReferenceEquals(oldest.Stream[index], oldest.Block))
            {
                oldest.Stream.RemoveAt(index);
            }
        }
    }
}
