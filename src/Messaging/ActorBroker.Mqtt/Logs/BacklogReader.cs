using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Finds the waiting messages of one actor's subscribers.</summary>
/// <param name="tail">Returns how far that actor has got.</param>
internal sealed class BacklogReader(EngineContext context, IMessageLogs logs, CachedBlocks blocks, Func<TailPositions> tail)
{
    private const int MaxMerged = 4;
    private const int PeeksPerTurn = 256;

    /// <summary>The number of unwanted records after which a search lets others proceed.</summary>
    private const int MaxExamined = 5000;

    public BlockCache Cache { get; } = new(context, logs, blocks, tail);

    /// <summary>Adds a message to a backlog, or counts it as dropped if that is full.</summary>
    public void Enqueue(OffsetBacklog backlog, MqttMessage message)
    {
        if (backlog.Count >= context.Options.MaxQueuedMessages)
        {
            context.Counters.Drop(MessageDrop.QueueFull);
            return;
        }

        backlog.Add(message.Position);
        Cache.KeepNewest();
    }

    /// <summary>Returns false while a message is being read. It is null if its record has been deleted.</summary>
    /// <inheritdoc cref="BlockCache.TryGet"/>
    public bool TryFind(StreamOffset position, Action wake, out MqttMessage? message)
    {
        var block = Cache.TryGet(position, wake);
        message =
            block?.Messages.ElementAtOrDefault(block.IndexOf(position.Offset)) is { } found && found.Position == position ? found : null;
        return block is not null;
    }

    /// <summary>Returns a backlog's next wanted message if it is in memory, and removes the unwanted records before it.</summary>
    /// <inheritdoc cref="BlockCache.TryGet"/>
    public MqttMessage? Peek(OffsetBacklog backlog, Predicate<MqttMessage> isWanted, Action wake)
    {
        // A closed stream precedes its successor.
        foreach (var closed in tail().Closed)
        {
            if (Peek(backlog, closed, isWanted, wake) is var last && backlog.FirstFrom(closed)?.Stream == closed)
            {
                return last;
            }
        }

        // Only a few streams are merged at a time, so that their blocks stay in the cache. The others get their turn later.
        var (oldest, start, compared) = (default(MqttMessage), backlog.Turn + (++backlog.Peeks % PeeksPerTurn == 0 ? 1 : 0), 0);
        for (var (stream, hasWrapped) = (start, false); compared < MaxMerged; stream++)
        {
            var next = backlog.FirstFrom(stream)?.Stream;
            (next, hasWrapped) = next is null && !hasWrapped ? (backlog.FirstFrom(0)?.Stream, true) : (next, hasWrapped);
            if (next is null || (hasWrapped && next >= start))
            {
                break;
            }

            var head = Peek(backlog, stream = next.Value, isWanted, wake);
            backlog.Turn = oldest is null && head is not null ? stream : backlog.Turn;
            oldest = oldest is null || head?.TimestampMs < oldest.TimestampMs ? head : oldest;
            compared += oldest is null ? 0 : 1;
        }

        return oldest;
    }

    private MqttMessage? Peek(OffsetBacklog backlog, int stream, Predicate<MqttMessage> isWanted, Action wake)
    {
        var examined = 0;
        while (backlog.FirstFrom(stream) is { } range && range.Stream == stream
            && Cache.TryGet(new(stream, range.First), wake) is { } block)
        {
            if (examined >= MaxExamined)
            {
                context.Later(wake);
                break;
            }

            var end = Math.Min(range.End, block.End);
            for (var (index, last) = (block.IndexOf(range.First), block.IndexOf(end)); index < last; index++, examined++)
            {
                if (isWanted(block.Messages[index]))
                {
                    backlog.TrimBelow(stream, block.Messages[index].Position.Offset);
                    return block.Messages[index];
                }
            }

            var removed = backlog.TrimBelow(stream, end);
            context.Counters.Drop(MessageDrop.Retention, block.IsGone ? removed : 0);
        }

        return null;
    }
}
