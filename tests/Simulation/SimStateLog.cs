using ActorBroker.Services.Runtime.State;

namespace Simulation;

/// <summary>A batch on its way to a state topic, with the values from which it was decided.</summary>
internal sealed class SimStateBatch(SimState basis, StateRecord[] records)
{
    public SimState Basis => basis;

    public StateRecord[] Records => records;

    public bool IsCommitted { get; set; }

    /// <summary>Gets or sets whether the writer has concluded that the batch will never be committed.</summary>
    public bool IsGivenUp { get; set; }
}

/// <summary>A model of one compacted partition. Every former leader keeps serving fetches from the log that it had.</summary>
internal sealed class SimStateLog(Random random)
{
    private readonly List<Leader> leaders = [new([], [new byte[SimState.Keys][]])];
    private readonly List<SimStateBatch> inFlight = [];
    private SimStateBatch? uncommitted;

    public LogTerm Term => new(Guid.AllBitsSet, leaders.Count - 1);

    public long HighWatermark => leaders[^1].HighWatermark;

    /// <summary>Gets the number of unclean elections, which void the promises about acknowledged writes.</summary>
    public int Truncations { get; private set; }

    /// <summary>Gets or sets the number of replays in progress. Tombstones outlive them, as delete.retention.ms ensures.</summary>
    public int Replays { get; set; }

    public int Committed { get; private set; }

    public static void Require(bool condition, string violation)
    {
        if (!condition)
        {
            throw new LawBrokenException($"services: {violation}");
        }
    }

    /// <summary>Returns the values after a prefix of a leader's log, regardless of compaction.</summary>
    public byte[]?[] ValuesAt(LogTerm term, long position) => leaders[term.LeaderEpoch].Values[(int)position];

    public StateFetch Fetch(LogTerm term, long offset)
    {
        var (leader, limit) = (leaders[term.LeaderEpoch], random.Next(1, 12));
        if (offset > leader.HighWatermark)
        {
            return new([], 0, 0, long.MaxValue, HasGaps: true);
        }

        var first = leader.Records.FindLastIndex(record => record.Offset < offset) + 1;
        var records = leader.Records.GetRange(first, Math.Min(limit, leader.Records.Count - first));
        var next = records is [.., var last] ? last.Offset + 1 : leader.HighWatermark;
        return new(records, next, 0, leader.HighWatermark, records.Count < next - offset);
    }

    public void Send(SimStateBatch batch) => inFlight.Add(batch);

    /// <summary>Commits the pending batch, or delivers any batch in flight. A batch can be lost or duplicated.</summary>
    public void Step()
    {
        if (uncommitted is not null && random.Next(2) == 0)
        {
            Commit();
        }
        else if (inFlight.Count > 0 && inFlight[random.Next(inFlight.Count)] is var batch)
        {
            _ = random.Next(6) > 0 && inFlight.Remove(batch);
            if (uncommitted is null && batch.Basis.Term == Term && batch.Basis.Position == HighWatermark && random.Next(8) > 0)
            {
                uncommitted = batch;
            }
        }
    }

    public void Elect(bool isUnclean)
    {
        var former = leaders[^1];
        var end = isUnclean ? Math.Max(former.CleanedTo, former.HighWatermark - random.Next(6)) : former.HighWatermark;
        var records = former.Records.FindAll(record => record.Offset < end);
        leaders.Add(new(records, former.Values[..(int)(end + 1)]) { CleanedTo = former.CleanedTo });
        Truncations += isUnclean ? 1 : 0;
        if (uncommitted is not null && !isUnclean && random.Next(2) == 0)
        {
            Commit();
        }

        uncommitted = null;
    }

    public void Compact()
    {
        var leader = leaders[^1];
        var end = leader.CleanedTo = Math.Max(leader.CleanedTo, HighWatermark - random.Next(6));
        var latest = new long[SimState.Keys];
        leader.Records.FindAll(record => record.Offset < end).ForEach(record => latest[record.Key![0]] = record.Offset);
        leader.Records.RemoveAll(
            record => record.Offset < latest[record.Key![0]] || (record.Offset < end && record.Value is null && Replays == 0));
    }

    private void Commit()
    {
        var (leader, batch) = (leaders[^1], uncommitted!);
        Require(!batch.IsGivenUp, "a batch was committed after its writer had decided again");
        Require(batch.Basis.Values.SequenceEqual(leader.Values[^1]), "a batch was decided from values that the topic did not have");
        foreach (var record in batch.Records)
        {
            byte[]?[] values = [.. leader.Values[^1]];
            values[record.Key![0]] = record.Value;
            leader.Records.Add(record with { Offset = leader.HighWatermark });
            leader.Values.Add(values);
        }

        (batch.IsCommitted, uncommitted, Committed) = (true, null, Committed + 1);
    }

    private sealed record Leader(List<StateRecord> Records, List<byte[]?[]> Values)
    {
        public long HighWatermark => Values.Count - 1;

        public long CleanedTo { get; set; }
    }
}
