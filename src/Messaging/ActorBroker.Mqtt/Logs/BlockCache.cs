using ActorBroker.Model;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Reads older records for all sessions of a node. Each stream has one sweep, so sessions that return together share it.</summary>
internal sealed class BlockCache(EngineContext context, IMessageLogs logs, MessageTail tail)
{
    private const int MaxBlocks = 4096;
    private const int MessageOverhead = 300;
    private const int RetryMs = 200;

    private readonly Dictionary<int, CachedStream> streams = [];
    private readonly Queue<(CachedStream Stream, LogBlock Block, long Weight)> byAge = [];
    private long weight;
    private long wantedUntilMs = -1;

    /// <summary>Notes that the newest records will soon be needed again. Otherwise, they are not kept.</summary>
    public void KeepNewest() => wantedUntilMs = context.UptimeMs + 1000;

    public void Offer(int stream, LogBlock block)
    {
        if (context.UptimeMs <= wantedUntilMs)
        {
            Add(StreamOf(stream), block);
        }
    }

    /// <summary>Returns the block with an offset, or starts reading it and returns null.</summary>
    /// <param name="wake">Is called once when the block has been read.</param>
    public LogBlock? TryGet(StreamOffset position, Action wake)
    {
        var (known, stream) = (tail.Streams.ElementAtOrDefault(position.Stream), StreamOf(position.Stream));
        if (position.Offset >= known?.End)
        {
            return new(position.Offset, long.MaxValue, []) { IsGone = true };
        }

        if (known is not null && stream.IndexAfter(position.Offset) is > 0 and var index && position.Offset < stream.Blocks[index - 1].End)
        {
            return stream.Blocks[index - 1].Within(known);
        }

        if (stream.Wanted.Add(position.Offset))
        {
            stream.Waiters[position.Offset] = [];
        }

        stream.Waiters[position.Offset].Add(wake);
        if (!stream.IsSweeping)
        {
            context.Run(SweepAsync(position.Stream, stream));
        }

        return null;
    }

    public async Task<LogBlock> ReadAsync(StreamOffset position)
    {
        while (true)
        {
            var read = EngineContext.NewSignal();
            if (TryGet(position, read.SetResult) is { } block)
            {
                return block;
            }

            await read.Task;
        }
    }

    private CachedStream StreamOf(int number) => streams.TryGetValue(number, out var stream) ? stream : streams[number] = new();

    private async Task SweepAsync(int number, CachedStream stream)
    {
        stream.IsSweeping = true;
        for (var reached = 0L; stream.Wanted.Count > 0;)
        {
            // Those who were woken use their block before another read can evict it.
            await Task.Yield();
            var offset = stream.Wanted.Max >= reached ? stream.Wanted.GetViewBetween(reached, long.MaxValue).Min : stream.Wanted.Min;
            var block = await TryReadAsync(number, offset);
            if (block is null || block.End <= offset)
            {
                reached = offset + 1;
                await context.DelayAsync(RetryMs);
                continue;
            }

            Add(stream, block);
            reached = block.End;
            foreach (var served in stream.Wanted.GetViewBetween(offset, block.End - 1).ToList())
            {
                stream.Wanted.Remove(served);
                stream.Waiters.Remove(served, out var waiters);
                foreach (var wake in waiters!)
                {
                    wake();
                }
            }
        }

        stream.IsSweeping = false;
    }

    private async Task<LogBlock?> TryReadAsync(int number, long offset)
    {
        try
        {
            var block = tail.Streams.ElementAtOrDefault(number) is not { } stream ? null
                : offset >= stream.End ? new(offset, long.MaxValue, [])
                : await logs.ReadAsync(stream, LogPosition.At(offset), waits: false);
            if (block is { IsGone: true })
            {
                MqttTrace.RecordsLost(context.Logger, offset, block.End - 1, $"{tail.Streams[number].ToPartition()}");
            }

            return block;
        }
        catch (IOException)
        {
            return null; // The tail reports a partition that stays unavailable.
        }
    }

    private void Add(CachedStream stream, LogBlock block)
    {
        // No block lies within another, so the last one that starts before an offset reaches furthest.
        var first = stream.IndexAfter(block.Start - 1);
        if (stream.IndexAfter(block.Start) is > 0 and var after && stream.Blocks[after - 1].End >= block.End)
        {
            return;
        }

        stream.Blocks.RemoveRange(first, stream.Blocks.Skip(first).TakeWhile(later => later.End <= block.End).Count());
        stream.Blocks.Insert(first, block);
        var added = Math.Max(context.Options.CacheBytes / MaxBlocks, block.Messages.Sum(static one => (long)one.Size + MessageOverhead));
        for (weight += added; weight > context.Options.CacheBytes && byAge.TryDequeue(out var oldest); weight -= oldest.Weight)
        {
            if (oldest.Stream.IndexAfter(oldest.Block.Start) is > 0 and var index
                && ReferenceEquals(oldest.Stream.Blocks[index - 1], oldest.Block))
            {
                oldest.Stream.Blocks.RemoveAt(index - 1);
            }
        }

        byAge.Enqueue((stream, block, added));
    }

    private sealed class CachedStream
    {
        /// <summary>Gets the blocks in the order of their starts.</summary>
        public List<LogBlock> Blocks { get; } = [];

        public SortedSet<long> Wanted { get; } = [];

        public Dictionary<long, HashSet<Action>> Waiters { get; } = [];

        public bool IsSweeping { get; set; }

        /// <summary>Returns the index of the first block that starts after an offset.</summary>
        public int IndexAfter(long offset)
        {
            var (low, high) = (0, Blocks.Count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = Blocks[middle].Start <= offset ? (middle + 1, high) : (low, middle);
            }

            return low;
        }
    }
}
