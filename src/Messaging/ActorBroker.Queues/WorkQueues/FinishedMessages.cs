using System.Globalization;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.WorkQueues;

/// <summary>Interprets a queue's stored progress for the cleaner of any replica.</summary>
internal sealed class FinishedMessages : IFinishedRecords
{
    private readonly ShareProgressRange[] ranges;
    private readonly long[] lasts;
    private readonly long start;
    private readonly QueueCheckpoint checkpoint;
    private readonly LevelCheckpoint[] cursors;
    private readonly ReadyEntries priorities;

    public FinishedMessages(QueueSettings settings, ShareProgressState state, int leaderEpoch)
    {
        start = state.StartOffset;
        ranges = [.. state.Ranges.Where(static range => range.IsFinished)];
        lasts = Array.ConvertAll(ranges, static range => range.Last);
        priorities = new(settings.IsQuorum, settings.MaxPriority);

        // The cursors of an earlier leader may refer to records that the log has lost.
        var stored = state.Checkpoint is { } bytes ? QueueCheckpoint.Decode(bytes) : null;
        checkpoint = stored?.LeaderEpoch == leaderEpoch ? stored : new();
        cursors = Array.FindAll(checkpoint.Levels, level => level.FinishedEnd > checkpoint.RangesEnd);
        End = cursors.Select(static level => level.FinishedEnd).Append(lasts.LastOrDefault(-1) + 1).Max();
    }

    public long End { get; }

    public ReadOnlySpan<byte> HeaderName => cursors is [] ? [] : "amqp.priority"u8;

    /// <summary>Cleans this node's replicas of queues and entities. Streams still need their finished records.</summary>
    public static Task CleanAsync(HostServices services)
    {
        return services.Context is { ServicesVersion: >= 1, Node.Gateway: IQueueCleaner cleaner }
            ? cleaner.CleanAsync(ReaderOf, services.Context.Stopping)
            : Task.CompletedTask;

        FinishedRecordsReader? ReaderOf(string topic) => services.Topology.State.QueuesByTopic.GetValueOrDefault(topic)
            is { Kind.KeepsConsumedMessages: false } queue
            ? (state, epoch) => new FinishedMessages(
                QueueSettings.Of(queue, null), queue.Kind.HasBusOperations ? WithoutNeededRecords(state, epoch) : state, epoch)
            : null;
    }

    /// <summary>Returns an entity's progress without the finished records whose notes or ids its next leader must read.</summary>
    public static ShareProgressState WithoutNeededRecords(ShareProgressState state, int leaderEpoch)
    {
        var stored = state.Checkpoint is { } bytes ? QueueCheckpoint.Decode(bytes) : null;
        var end = stored is { Entity: { } entity } && stored.LeaderEpoch == leaderEpoch ? Math.Min(entity.NotesStart, entity.IdsStart) : 0;
        var below = state.Ranges.Where(range => range.First < end).Select(range => range with { Last = Math.Min(range.Last, end - 1) });
        return new(Math.Min(state.StartOffset, end), 0, [.. below]);
    }

    public long ProgressIn(long from, long end) =>
        ranges.Skip(IndexOf(from)).TakeWhile(range => range.First < end)
            .Sum(range => Math.Min(end, range.Last + 1) - Math.Max(from, range.First))
        + cursors.Sum(level => Math.Max(0, Math.Min(end, level.FinishedEnd) - Math.Max(from, checkpoint.RangesEnd))
            - level.Open.Count(offset => offset >= from && offset < end));

    public bool ContainsAll(long from, long end) =>
        IndexOf(from) is var index && index < ranges.Length && ranges[index].First <= from && end <= lasts[index] + 1;

    public bool Contains(long offset, ReadOnlySpan<byte> header) => offset < start || ContainsAll(offset, offset + 1)
        || (header.Length <= 3 && byte.TryParse(header, NumberStyles.None, CultureInfo.InvariantCulture, out var priority)
            && checkpoint.IsFinished(checkpoint.Find(priorities.LevelOf(priority)), offset));

    /// <summary>Returns the index of the first range that ends at or after an offset.</summary>
    private int IndexOf(long offset) => Array.BinarySearch(lasts, offset) is var index && index < 0 ? ~index : index;
}
