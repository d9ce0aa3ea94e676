using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Finds the waiting messages of one actor's subscribers.</summary>
/// <param name="tail">Returns how far that actor has got.</param>
internal sealed class BacklogReader(EngineContext context, BacklogSource source, CachedBlocks blocks, Func<TailPositions> tail)
{
    /// <summary>The number of unwanted records after which a search lets others proceed.</summary>
    private const int MaxExamined = 5000;

    public BlockCache Cache { get; } = new(context, source, blocks, tail);

    /// <summary>Adds a message to a backlog, or counts it as dropped if that is full.</summary>
    public void Enqueue(OffsetBacklog backlog, MqttMessage message)
    {
        if (backlog.IsFull(context.Options))
        {
            context.Counters.Drop(MessageDrop.QueueFull);
            return;
        }

        backlog.Add(message.Position, message.Size, context.Options.MaxCopiedBytes);
        Cache.KeepNewest();
    }

    /// <summary>Removes the message that has just been peeked.</summary>
    public void Take(OffsetBacklog backlog, MqttMessage message)
    {
        var range = backlog.FirstFrom(message.Position.Stream)!.Value;
        CountLoss(backlog, range, backlog.Take(message.Position, message.Size));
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
        while (!backlog.IsEmpty && backlog.Ranges[0].Stream != backlog.Ranges[^1].Stream)
        {
            if (FindOldest(backlog, isWanted, wake) is not { } oldest)
            {
                return null;
            }

            var message = Peek(backlog, oldest.Stream, isWanted, wake);
            if (backlog.FirstOf(oldest.Stream) == oldest.Offset && (message is not null || !Cache.IsStalled(oldest.Stream)))
            {
                return message;
            }

            backlog.Heads.Remove(oldest.Stream);
        }

        return backlog.IsEmpty ? null : Peek(backlog, backlog.Ranges[0].Stream, isWanted, wake);
    }

    /// <summary>Compares the first messages of all streams. Returns null until they have been read, or if there are none.</summary>
    private StreamOffset? FindOldest(OffsetBacklog backlog, Predicate<MqttMessage> isWanted, Action wake)
    {
        List<(StreamOffset At, long Stamp, StreamOffset[]? After)> heads = [];
        var isComplete = true;
        for (var next = 0; backlog.FirstFrom(next) is { Stream: var stream, First: var first }; next = stream + 1)
        {
            if (FollowsClosedStream(backlog, stream) || FollowsOlderPartition(backlog, stream))
            {
                continue;
            }

            if (!backlog.Heads.TryGetValue(stream, out var head) || head.At.Offset != first)
            {
                if (Peek(backlog, stream, isWanted, wake) is not { } message)
                {
                    isComplete &= backlog.FirstOf(stream) is null || Cache.IsStalled(stream);
                    continue;
                }

                backlog.Heads[stream] = head = (message.Position, message.Stamp, message.Order?.After);
            }

            heads.Add(head);
        }

        // A record with a timestamp far ahead hides the stamps behind it, so a known predecessor takes precedence.
        return isComplete && heads is not [] ? heads.MinBy(head => (IsPreceded(head.At, head.After), head.Stamp)).At : null;

        bool IsPreceded(StreamOffset at, StreamOffset[]? after) =>
            after?.Any(end => end.Stream != at.Stream && backlog.FirstOf(end.Stream) < end.Offset) == true;
    }

    private bool FollowsClosedStream(OffsetBacklog backlog, int stream)
    {
        var (streams, closed, _) = tail();
        return closed is not [] && closed.Any(earlier => earlier < stream && backlog.FirstOf(earlier) is not null
            && streams[earlier].ToPartition() == streams.ElementAtOrDefault(stream)?.ToPartition());
    }

    /// <summary>A Kafka producer's timestamps need not show that its keys have moved to an added partition.</summary>
    private bool FollowsOlderPartition(OffsetBacklog backlog, int stream) => tail().Streams.ElementAtOrDefault(stream)?.After is { } ends
        && ends.Any(end => backlog.FirstOf(end.Stream) < end.Offset && !Cache.IsStalled(end.Stream));

    /// <summary>Removes the records before an offset, and counts the messages that should have been among them.</summary>
    private void Skip(OffsetBacklog backlog, LogBlock block, StreamOffset end)
    {
        var range = backlog.FirstFrom(end.Stream)!.Value;
        var isExact = backlog.ExactFrom is { } from && end.Offset > from.ElementAtOrDefault(end.Stream);
        if (end.Offset > range.First && (block.IsGone || (block.IsThinned && (isExact || range.IsUncopied))))
        {
            (backlog.Damaged ??= []).Add(end.Stream);
        }

        CountLoss(backlog, range, backlog.TrimBelow(end.Stream, end.Offset));
    }

    private void CountLoss(OffsetBacklog backlog, BacklogRange range, long missing)
    {
        if (backlog.Damaged?.Contains(range.Stream) == true)
        {
            context.Counters.Drop(MessageDrop.Retention, missing);
            if (!(backlog.FirstOf(range.Stream) < range.End))
            {
                backlog.Damaged.Remove(range.Stream);
            }
        }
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
                    Skip(backlog, block, block.Messages[index].Position);
                    return block.Messages[index];
                }
            }

            Skip(backlog, block, new(stream, end));
        }

        return null;
    }
}
