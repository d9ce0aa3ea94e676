namespace ActorBroker.Backup;

/// <summary>Counts the committed records of a saved log, and follows its transactions. It does no I/O.</summary>
/// <param name="tracksAborted">Whether to remember each aborted transaction, which costs memory.</param>
internal sealed class LogTally(bool tracksAborted)
{
    /// <summary>The open transactions by producer id.</summary>
    private readonly Dictionary<long, (long First, long Records, long Loaded)> open = [];

    /// <summary>The first offsets of the transactions that have no commit marker.</summary>
    private readonly HashSet<long> uncommitted = [];

    /// <summary>The transactions that were open before a gap. Their producer's next marker may belong to a later transaction.</summary>
    private readonly List<(long ProducerId, long From, long To)> inDoubt = [];

    public long Records { get; private set; }

    /// <summary>Gets the number of committed records that an interrupted restore has loaded.</summary>
    public long LoadedRecords { get; private set; }

    /// <summary>Gets the number of transactions whose outcome is not in the backup. A restore aborts them.</summary>
    public int UndecidedTransactions => open.Count + inDoubt.Count;

    public bool HasTransactions { get; private set; }

    public long HighestProducerId { get; private set; } = -1;

    /// <summary>Gets the size of the largest decoded record.</summary>
    public int MaxRecordBytes { get; private set; }

    public long OldestTimestamp { get; private set; } = long.MaxValue;

    public void Add(in SavedBatch batch, int records, bool isLoaded)
    {
        if (batch.FollowsGap)
        {
            Complete();
            foreach (var (producerId, transaction) in open)
            {
                inDoubt.Add((producerId, transaction.First, batch.BaseOffset));
            }

            open.Clear();
        }

        HighestProducerId = Math.Max(HighestProducerId, batch.ProducerId);
        Measure(0, records > 0 ? batch.Timestamp : -1);
        var loaded = isLoaded ? records : 0;
        if (batch.Transaction is not { } first)
        {
            (Records, LoadedRecords) = (Records + records, LoadedRecords + loaded);
        }
        else if (!batch.IsControl)
        {
            var before = open.GetValueOrDefault(batch.ProducerId);
            open[batch.ProducerId] = (first, before.Records + records, before.Loaded + loaded);
            HasTransactions = true;
        }
        else if (open.Remove(batch.ProducerId, out var ended) && batch.IsCommit)
        {
            (Records, LoadedRecords) = (Records + ended.Records, LoadedRecords + ended.Loaded);
        }
        else if (tracksAborted)
        {
            uncommitted.Add(first);
        }
    }

    /// <summary>Counts the offsets of a loaded file as records, to avoid downloading it again.</summary>
    public void AddUnread(long offsets) => (Records, LoadedRecords) = (Records + offsets, LoadedRecords + offsets);

    public void Measure(int recordBytes, long timestamp)
    {
        MaxRecordBytes = Math.Max(MaxRecordBytes, recordBytes);
        OldestTimestamp = timestamp < 0 ? OldestTimestamp : Math.Min(OldestTimestamp, timestamp);
    }

    /// <summary>Marks the open transactions as uncommitted.</summary>
    public void Complete() => uncommitted.UnionWith(open.Values.Select(static transaction => transaction.First));

    public bool IsCommitted(in SavedBatch batch) => batch.Transaction is not { } first || !uncommitted.Contains(first);

    public bool IsInDoubt(in SavedBatch batch)
    {
        foreach (var (producerId, from, to) in inDoubt)
        {
            if (batch.ProducerId == producerId && batch.BaseOffset >= from && batch.BaseOffset < to)
            {
                return true;
            }
        }

        return false;
    }
}
