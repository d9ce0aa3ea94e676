using ActorBroker.Model;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Reads older records for one actor. Each stream has one sweep, so sessions that return together share it.</summary>
internal sealed class BlockCache(EngineContext context, IMessageLogs logs, CachedBlocks blocks, Func<TailPositions> tail)
{
    private const int RetryMs = 200;

    private readonly Dictionary<int, CachedStream> streams = [];
    private long wantedUntilMs = -1;

    /// <summary>Notes that the newest records will soon be needed again. Otherwise, they are not kept.</summary>
    public void KeepNewest() => wantedUntilMs = context.UptimeMs + 1000;

    public void Offer(int stream, LogBlock block)
    {
        if (context.UptimeMs <= wantedUntilMs)
        {
            blocks.Add(stream, block);
        }
    }

    /// <summary>Returns the block with an offset, or starts reading it and returns null.</summary>
    /// <param name="wake">Is called once when the block has been read.</param>
    public LogBlock? TryGet(StreamOffset position, Action wake)
    {
        var (known, stream) = (tail().Streams.ElementAtOrDefault(position.Stream), StreamOf(position.Stream));
        if (position.Offset >= known?.End)
        {
            return new(position.Offset, long.MaxValue, []) { IsGone = true };
        }

        var block = stream.Served is { } served && served.Start <= position.Offset && position.Offset < served.End
            ? served
            : blocks.Find(position);
        if (known is not null && block is not null)
        {
            return block.Within(known);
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
        await Task.Yield();
        for (var reached = 0L; stream.Wanted.Count > 0;)
        {
            var offset = stream.Wanted.Max >= reached ? stream.Wanted.GetViewBetween(reached, long.MaxValue).Min : stream.Wanted.Min;
            var block = await TryReadAsync(number, offset);
            if (block is null || block.End <= offset)
            {
                reached = offset + 1;
                await context.DelayAsync(RetryMs);
                continue;
            }

            blocks.Add(number, block);
            stream.Served = block;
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

            // The waiters use the block before the next turn.
            await Task.Yield();
            stream.Served = null;
        }

        stream.IsSweeping = false;
    }

    private async Task<LogBlock?> TryReadAsync(int number, long offset)
    {
        if (number < tail().Streams.Count && blocks.Find(new(number, offset)) is { } cached)
        {
            // Another actor has read it meanwhile.
            return cached;
        }

        try
        {
            var block = tail().Streams.ElementAtOrDefault(number) is not { } stream ? null
                : offset >= stream.End ? new(offset, long.MaxValue, [])
                : await logs.ReadAsync(stream, LogPosition.At(offset), waits: false);
            if (block is { IsGone: true })
            {
                MqttTrace.RecordsLost(context.Logger, offset, block.End - 1, $"{tail().Streams[number].ToPartition()}");
            }

            return block;
        }
        catch (IOException)
        {
            return null; // The tail reports a partition that stays unavailable.
        }
    }

    private sealed class CachedStream
    {
        /// <summary>Gets or sets the block that has just been read, so that another read cannot evict it before its use.</summary>
        public LogBlock? Served { get; set; }

        public SortedSet<long> Wanted { get; } = [];

        public Dictionary<long, HashSet<Action>> Waiters { get; } = [];

        public bool IsSweeping { get; set; }
    }
}
