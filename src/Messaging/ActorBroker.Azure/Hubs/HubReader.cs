using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Services.Runtime.Logs;

namespace ActorBroker.Azure.Hubs;

/// <summary>Reads the committed records of one partition, or of all. Use it only in the connection's mailbox.</summary>
/// <param name="onlyPartition">Null for all partitions, including those that are added later.</param>
internal sealed class HubReader(Hub hub, TopicPartition? onlyPartition, EventSelector selector, HubBookmark? bookmark) : IAsyncDisposable
{
    private const int PollMs = 500;

    private readonly LogReader reader = new(
        hub.User.Context, hub.User.Caller, Hub.ClientId, hub.User.Context.Options.Queues.RequestTimeoutMs, found => Report(hub, found));

    /// <summary>The partitions that have not reached a start time yet.</summary>
    private readonly HashSet<TopicPartition> early = [];

    /// <summary>Resolves the position, so that the latest one includes every event that is sent afterwards.</summary>
    /// <exception cref="ConditionException">The position is beyond the end.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var partitions = ListPartitions();
        var starts = await hub.Client.ListOffsetsAsync(partitions, OffsetSpec.Earliest, cancellation);
        var ends = selector.Start == EventStart.Earliest ? starts : await ListEndsAsync(cancellation);
        var times = selector.Start == EventStart.Time
            ? await hub.Client.ListOffsetsAsync(partitions, OffsetSpec.ForTimestamp(selector.From), cancellation)
            : ends;
        var given = selector.Start == EventStart.Offset && bookmark is not null
            ? await bookmark.LocateAsync(selector.From, cancellation)
            : LogPosition.At(selector.From);
        Dictionary<TopicPartition, LogPosition> positions = [];
        foreach (var partition in partitions)
        {
            positions[partition] = selector.Start switch
            {
                EventStart.Earliest => LogPosition.At(starts[partition]),
                EventStart.Offset when selector.From <= ends[partition] || given.LeaderEpoch >= 0 || !given.MayBeIn(hub.TopicId) => given,
                EventStart.Offset => throw selector.BeyondEnd(partition, ends[partition]),
                _ => LogPosition.At(times[partition] >= 0 ? times[partition] : ends[partition]),
            };
        }

        early.UnionWith(selector.Start == EventStart.Time ? partitions : []);
        await reader.AddAsync(positions, cancellation);
    }

    public Task<Dictionary<TopicPartition, long>> ListEndsAsync(CancellationToken cancellation) =>
        hub.Client.ListOffsetsAsync(ListPartitions(), OffsetSpec.Latest, cancellation);

    public bool HasReached(Dictionary<TopicPartition, long> ends) =>
        ends.All(end => reader.Positions.GetValueOrDefault(end.Key).Offset >= end.Value);

    /// <summary>Waits briefly for records, and adds them to a list.</summary>
    public async Task PollAsync(List<ConsumeResult> records, int maxCount, CancellationToken cancellation)
    {
        await AddPartitionsAsync(cancellation);
        foreach (var record in await reader.PollAsync(maxCount, PollMs, cancellation))
        {
            if (!early.Contains(record.Partition) || (record.TimestampMs >= selector.From && early.Remove(record.Partition)))
            {
                records.Add(record);
            }
        }

        // The link fails before it delivers a record of a recreated topic.
        if (bookmark is not null && records is [.., var last] && reader.After(last).MayBeIn(hub.TopicId))
        {
            await bookmark.AdvanceAsync(reader.After(last), cancellation);
        }
    }

    public ValueTask DisposeAsync() => reader.DisposeAsync();

    private TopicPartition[] ListPartitions() => onlyPartition is { } only
        ? [only]
        : [.. Enumerable.Range(0, hub.PartitionCount).Select(index => new TopicPartition(hub.Topic, index))];

    private async Task AddPartitionsAsync(CancellationToken cancellation)
    {
        if (onlyPartition is null && hub.PartitionCount > reader.Positions.Count)
        {
            var partitions = ListPartitions().Except(reader.Positions.Keys);
            var added = await hub.Client.ListOffsetsAsync(partitions, OffsetSpec.Earliest, cancellation);
            early.UnionWith(selector.Start == EventStart.Time ? added.Keys : []);
            await reader.AddAsync(added.Select(static start => KeyValuePair.Create(start.Key, LogPosition.At(start.Value))), cancellation);
        }
    }

    /// <summary>The link stays open, because the SDKs' processors cannot recover from an error about their checkpoint.</summary>
    private static void Report(Hub hub, LogBreak found)
    {
        if (found.Kind == LogBreakKind.Deleted)
        {
            var logger = hub.User.Context.Loggers.CreateLogger(HubTrace.Category);
            HubTrace.EventsDeleted(logger, hub.User.Caller.Principal, found.From, found.To - 1, found.Partition);
        }
        else
        {
            hub.User.Caller.Report(found);
        }
    }
}
