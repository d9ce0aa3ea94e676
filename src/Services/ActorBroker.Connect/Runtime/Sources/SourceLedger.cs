namespace ActorBroker.Connect.Runtime;

/// <summary>Tracks which of a run's batches a restart would send again. This class is thread-safe.</summary>
internal sealed class SourceLedger
{
    private readonly Lock gate = new();
    private long lastBatch;
    private long firstWritten = long.MaxValue;
    private long lastWritten;
    private long firstPartial = long.MaxValue;
    private long lastPartial;

    /// <summary>The batch up to which nothing is repeated.</summary>
    private long committed;

    public RunOutput Output
    {
        get
        {
            lock (gate)
            {
                return new(
                    lastWritten <= committed ? RepeatedOutput.None : KindIf(lastPartial > committed),
                    firstWritten > committed ? RepeatedOutput.None : KindIf(firstPartial <= committed));
            }

            static RepeatedOutput KindIf(bool isPartial) => isPartial ? RepeatedOutput.Partial : RepeatedOutput.Uncommitted;
        }
    }

    /// <summary>Returns the number of a new batch.</summary>
    public long Add(SourceBatch batch)
    {
        lock (gate)
        {
            lastBatch++;
            if (batch.IsPartial)
            {
                (firstPartial, lastPartial) = (Math.Min(firstPartial, lastBatch), lastBatch);
            }

            return lastBatch;
        }
    }

    /// <summary>Records that a broker has accepted at least one record of a batch.</summary>
    public void MarkWritten(long batch)
    {
        lock (gate)
        {
            (firstWritten, lastWritten) = (Math.Min(firstWritten, batch), Math.Max(lastWritten, batch));
        }
    }

    /// <summary>Records that a restart resumes after a batch.</summary>
    public void MarkCommitted(long batch)
    {
        lock (gate)
        {
            committed = Math.Max(committed, batch);
        }
    }
}
