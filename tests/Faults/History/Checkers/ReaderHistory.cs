namespace ActorBroker.FaultHarness.Checkers;

/// <summary>One step of a reader: a record that it was handed, or a position that it was given.</summary>
/// <param name="Id">Of the record; <see cref="WriteId.None"/> for a position.</param>
/// <param name="Offset">Of the record, or of the next one to read; -1 for a position that the reader does not know.</param>
internal readonly record struct Reading(long AtUs, int Partition, long Offset, WriteId Id, bool IsRecord);

/// <summary>What one consumer was handed, in its order.</summary>
internal sealed class ReaderHistory(string name, bool readsCommitted)
{
    private readonly Lock gate = new();
    private readonly List<Reading> readings = [];

    public string Name => name;

    public bool ReadsCommitted => readsCommitted;

    /// <summary>Whether it was given all the time that it needed to read everything.</summary>
    public bool ReadToEnd { get; set; }

    /// <summary>Read it when the reader has stopped.</summary>
    public IReadOnlyList<Reading> Readings => readings;

    public int Records { get; private set; }

    public void Record(long nowUs, int partition, long offset, WriteId id)
    {
        lock (gate)
        {
            readings.Add(new Reading(nowUs, partition, offset, id, true));
            Records++;
        }
    }

    /// <summary>From now on the reader goes on at this offset; -1 when only its group knows where.</summary>
    public void MoveTo(long nowUs, int partition, long offset)
    {
        lock (gate)
        {
            readings.Add(new Reading(nowUs, partition, offset, WriteId.None, false));
        }
    }
}
