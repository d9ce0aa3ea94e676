using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Orders the records of different streams on one node. See docs/internals/mqtt.md.</summary>
internal sealed class TailOrder(EngineContext context, IMessageLogs logs, MessageTail tail)
{
    private const int CheckMs = 500;
    private const int StallMs = 10_000;
    private const int IgnoreMs = 60_000;
    private const int MaxSkewMs = 60_000;

    /// <summary>The times until which a stream does not wait for another. Publishers count as the stream -1.</summary>
    private readonly Dictionary<(int Waiting, int Awaited), long> ignored = [];
    private readonly Dictionary<int, PriorityQueue<TaskCompletionSource, long>> publishers = [];
    private long lastStamp;

    /// <summary>Gets whether new messages need a <see cref="MessageOrder"/>.</summary>
    public bool IsNeeded =>
        context.Options.KeepsPublisherOrder && tail.Streams.Count - tail.View.Closed.Length > 1 && context.IsUpgraded;

    public MessageOrder Next(MqttMessage message, StreamOffset[] after)
    {
        lastStamp = Math.Max(lastStamp, context.NowMs * 1000) + 1;
        var origin = tail.StreamsOf(message.KafkaTopic) is [var stream, ..] ? stream.Origin : "";
        return new(lastStamp, after, MessageOrder.ChecksumOf(origin, message.TopicBytes.Span));
    }

    /// <summary>Keeps new stamps above those in the logs, although the nodes' clocks differ.</summary>
    public void Observe(LogBlock block)
    {
        var limit = (context.NowMs + MaxSkewMs) * 1000;
        foreach (var message in block.Messages)
        {
            lastStamp = message.Stamp < limit ? Math.Max(lastStamp, message.Stamp) : lastStamp;
        }
    }

    /// <summary>Returns the positions after everything that was acknowledged before the call, through any node.</summary>
    public async Task<StreamOffset[]> FindEndsAsync() =>
    [
        .. (await tail.SyncAsync()).Select(static (offset, stream) => new StreamOffset(stream, offset))
            .Where(end => end.Offset > 0 && tail.Streams[end.Stream].End is null),
    ];

    /// <summary>Waits briefly until the stamps before a position have been observed. Any number of publishers may wait.</summary>
    public Task ObserveAsync(StreamOffset position)
    {
        if (!MustWait(-1, position))
        {
            return Task.CompletedTask;
        }

        var reached = EngineContext.NewSignal();
        if (publishers.TryGetValue(position.Stream, out var waiters))
        {
            waiters.Enqueue(reached, position.Offset);
        }
        else
        {
            publishers[position.Stream] = new([(reached, position.Offset)]);
            context.Run(ReleasePublishersAsync(position.Stream));
        }

        return reached.Task;
    }

    /// <summary>Returns a block's first message from an offset on that must wait for another stream; null if none must.</summary>
    public MqttMessage? FindBlocked(LogBlock block, long offset)
    {
        foreach (var message in block.Messages.AsSpan(block.IndexOf(offset)))
        {
            foreach (var position in message.Order?.After ?? [])
            {
                if (MustWait(message.Position.Stream, position))
                {
                    return message;
                }
            }
        }

        return null;
    }

    /// <summary>Lets a stream wait for others, unless they stall or cannot reach the positions, as in an open transaction.</summary>
    public async Task ReachAsync(int stream, StreamOffset[] positions)
    {
        foreach (var position in positions)
        {
            Task<bool>? exists = null;
            for (var stalledMs = 0; MustWait(stream, position);)
            {
                var before = tail.PositionOf(position.Stream);
                if (await context.UntilAsync(() => !MustWait(stream, position), CheckMs))
                {
                    break;
                }

                exists ??= MayExistAsync(position);
                stalledMs = tail.PositionOf(position.Stream) == before ? stalledMs + CheckMs : 0;
                if (stalledMs >= StallMs || exists is { IsCompletedSuccessfully: true, Result: false })
                {
                    ignored[KeyOf(stream, position.Stream)] = context.UptimeMs + IgnoreMs;
                    MqttTrace.OrderSuspended(context.Logger, $"{tail.Streams[stream].ToPartition()}");
                }
            }
        }
    }

    /// <summary>All unknown streams share one key.</summary>
    private (int Waiting, int Awaited) KeyOf(int waiting, int awaited) => (waiting, awaited < tail.Streams.Count ? awaited : -1);

    private bool MustWait(int waiting, StreamOffset position) => position.Stream != waiting
        && tail.PositionOf(position.Stream) is var reached && reached < position.Offset
        && !(reached >= tail.Streams.ElementAtOrDefault(position.Stream)?.End)
        && ignored.GetValueOrDefault(KeyOf(waiting, position.Stream)) <= context.UptimeMs;

    private async Task<bool> MayExistAsync(StreamOffset position)
    {
        try
        {
            return tail.Streams.ElementAtOrDefault(position.Stream) is not { } stream
                || await logs.FindEndAsync(stream.ToPartition(), isStable: true) >= position.Offset;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private async Task ReleasePublishersAsync(int stream)
    {
        var waiters = publishers[stream];
        Func<bool> isDue = () => waiters.TryPeek(out _, out var offset) && !MustWait(-1, new(stream, offset));
        while (waiters.Count > 0)
        {
            if (!await context.UntilAsync(isDue, CheckMs))
            {
                ignored[KeyOf(-1, stream)] = context.UptimeMs + StallMs;
            }

            while (isDue())
            {
                waiters.Dequeue().SetResult();
            }
        }

        publishers.Remove(stream);
    }
}
