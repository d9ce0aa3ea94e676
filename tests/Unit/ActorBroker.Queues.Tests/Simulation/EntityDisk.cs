using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Paging;
using ActorBroker.Queues.Topology;
using ActorBroker.Queues.WorkQueues;

namespace ActorBroker.Queues.Tests.Simulation;

/// <summary>What survives an entity's leaders, and an index cache of a few tiny pages.</summary>
internal sealed class EntityDisk(BusEntity settings, int maxStoredGaps)
{
    private readonly HashSet<long> cleaned = [];
    private byte[]? checkpoint;
    private long logStart;

    public List<(long AtMs, QueueMessage Message)> Log { get; } = [];

    public SimulatedStore Shared { get; } = new();

    public PageCache Pages { get; } = new(new SimulatedPageFile(), maxBytes: 8 * 416, pageBytes: 416);

    /// <summary>Gets or sets whether services.version is 1.</summary>
    public bool IsUpgraded { get; set; } = true;

    /// <summary>Returns a new leader's store, which has read only the tail.</summary>
    /// <param name="usesCheckpoint">False to read the whole log, as after a restore.</param>
    public BusStore Open(long nowMs, bool usesCheckpoint = true)
    {
        var stored = Shared.Read();
        var inherited = usesCheckpoint && checkpoint is not null ? QueueCheckpoint.Decode(checkpoint).Below(Log.Count) : null;
        var store = new BusStore(settings, new(stored, new(stored.Ranges, Log.Count, inherited), logStart, nowMs), Pages, maxStoredGaps);
        if (IsUpgraded)
        {
            store.Progress.EnableCheckpoints();
        }

        ApplyTail(store);
        return store;
    }

    public QueueMessage Read(BusEntry entry)
    {
        Assert.False(entry.Offset < logStart || cleaned.Contains(entry.Offset), $"the record at {entry.Offset} was removed");
        return Log[(int)entry.Offset].Message;
    }

    public void Write(ShareProgressState change)
    {
        Shared.Write(change);
        checkpoint = change.Checkpoint;
    }

    public void ApplyTail(BusStore store) => store.Ledger.SkipTo(Visit(store.Ledger.End, Log.Count, store.Apply), isBacklog: false);

    /// <summary>Reads a number of the backlog's records, and of those with ids.</summary>
    public void Load(BusStore store, int records = int.MaxValue, int ids = int.MaxValue)
    {
        var (from, end) = (store.Ledger.BacklogPosition, store.Ledger.TailStart);
        store.PassBacklog(Visit(from, Math.Min(end, from + records), store.ApplyBacklog));
        store.IdsPosition = Visit(store.IdsPosition, Math.Min(end, store.IdsPosition + ids), store.Remember);
    }

    /// <summary>Trims the log, and removes some of the records that the cleaner may remove.</summary>
    public void Free(BusStore store, Random random)
    {
        logStart = Math.Max(logStart, Math.Min(Shared.Start, store.RetainedOffset));
        var state = FinishedMessages.WithoutNeededRecords(Shared.Read() with { Checkpoint = checkpoint }, leaderEpoch: 0);
        var finished = new FinishedMessages(new(), state, leaderEpoch: 0);
        cleaned.UnionWith(Enumerable.Sequence(0L, Log.Count, 1).Where(offset => finished.Contains(offset, []) && random.Next(2) == 0));
    }

    private long Visit(long from, long end, Action<long, long, QueueMessage> apply)
    {
        for (var offset = (int)Math.Max(from, logStart); offset < end; offset++)
        {
            if (!cleaned.Contains(offset))
            {
                apply(offset, Log[offset].AtMs, Log[offset].Message);
            }
        }

        return end;
    }
}
