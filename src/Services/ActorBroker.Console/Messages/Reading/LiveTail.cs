using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>What a live tail tells: a record, or how much it left out since the last time, or nothing, to see whether somebody still listens.</summary>
internal readonly record struct TailEvent(Message? Record, DroppedRecords? Dropped);

/// <param name="Bytes">Their keys and values.</param>
internal sealed record DroppedRecords(long Records, long Bytes);

/// <summary>Follows a topic as records come. What comes faster than people can read, or than the listener takes it, is counted instead.</summary>
internal sealed class LiveTail(ClientOptions access, MessageReader reader, MessagePresenter presenter, TimeProvider time)
{
    /// <summary>How much text a listener gets in a second, in bytes of memory.</summary>
    public const long MaxBytesPerSecond = 1024 * 1024;

    private const int FetchMaxWaitMs = 500;

    /// <summary>How often it is told what was left out, and that the tail lives. In milliseconds.</summary>
    private const int LookMs = 1_000;

    /// <summary>How often it is looked whether there still is such a topic: a consumer would wait for it to come back.</summary>
    private const int LooksForTopic = 5;

    /// <exception cref="KafkaException">There is no such topic, or the cluster refuses it.</exception>
    public async IAsyncEnumerable<TailEvent> FollowAsync(MessageQuery query, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        var ranges = await reader.RangesAsync(query, cancellation).ConfigureAwait(false);
        await using var consumer = new KafkaConsumer(RangeReader.Options(access, FetchMaxWaitMs));
        consumer.Assign(ranges.Select(one => KeyValuePair.Create(one.Key, query.From.IsBackward ? one.Value.End : one.Value.Begin)));
        yield return default; // It is followed from now on.
        var looks = 0;
        var (room, dropped, next) = (MaxBytesPerSecond, new DroppedRecords(0, 0), time.NowMs() + LookMs);
        while (true)
        {
            var now = time.NowMs();
            if (now >= next)
            {
                if (++looks % LooksForTopic == 0)
                {
                    await reader.FindAsync(query.Topic, cancellation).ConfigureAwait(false);
                }

                yield return new TailEvent(null, dropped.Records > 0 ? dropped : null);
                (room, dropped, next) = (MaxBytesPerSecond, new DroppedRecords(0, 0), now + LookMs);
            }

            // Records stay in methods that end: a tail that waits holds the memory of none.
            switch (await NextAsync(consumer, query, room, (int)Math.Max(1, next - now), cancellation).ConfigureAwait(false))
            {
                case { Record: { } message } found:
                    room -= message.Weight;
                    yield return found;
                    break;
                case { Dropped: { } one }:
                    dropped = new DroppedRecords(dropped.Records + one.Records, dropped.Bytes + one.Bytes);
                    break;
            }
        }
    }

    /// <summary>The next record, or its size when there is no room; neither when none comes in time or it is not wanted.</summary>
    private async ValueTask<TailEvent> NextAsync(KafkaConsumer consumer, MessageQuery query, long room, int waitMs, CancellationToken cancellation)
    {
        if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(waitMs), cancellation).ConfigureAwait(false) is not { } stored
            || (await presenter.OpenAsync(stored, cancellation).ConfigureAwait(false) is var record && !record.Matches(query.Filter)))
        {
            return default;
        }

        return room <= 0 ? new TailEvent(null, new DroppedRecords(1, (record.Key.Bytes?.Length ?? 0) + (record.Value.Bytes?.Length ?? 0)))
            : new TailEvent(await presenter.ShowAsync(record, cancellation).ConfigureAwait(false), null);
    }
}
