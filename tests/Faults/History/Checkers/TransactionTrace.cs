namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What clients with transactions did and were told. Clients of several threads add to it; it is read when they have stopped.</summary>
internal sealed class TransactionTrace(IReadOnlyList<string> partitions) : LoadHistory(partitions)
{
    private readonly Lock gate = new();

    public List<TransactionHistory> Transactions { get; } = [];

    public List<ReaderHistory> Readers { get; } = [];

    public List<GroupHistory> Groups { get; } = [];

    /// <summary>How many transactions there are, and how many records readers were handed; may be asked meanwhile.</summary>
    public (int Transactions, long Reads) Count()
    {
        lock (gate)
        {
            return (Transactions.Count, Readers.Sum(static reader => (long)reader.Records));
        }
    }

    public TransactionHistory Begin(ProducerHistory producer)
    {
        lock (gate)
        {
            var transaction = new TransactionHistory(Transactions.Count, producer);
            Transactions.Add(transaction);
            return transaction;
        }
    }

    public ReaderHistory NewReader(string name, bool readsCommitted)
    {
        lock (gate)
        {
            var reader = new ReaderHistory(name, readsCommitted);
            Readers.Add(reader);
            return reader;
        }
    }
}

/// <summary>What became of a record in the end, as the markers behind it say.</summary>
internal enum Fate : byte
{
    /// <summary>No marker followed.</summary>
    Open,
    Committed,
    Aborted,

    /// <summary>It is a marker itself.</summary>
    Marker,

    /// <summary>There is nothing at this offset.</summary>
    Missing,
}

/// <summary>What stands at an offset.</summary>
internal readonly record struct StoredRecord(WriteId Id, Fate Fate)
{
    public bool IsVisible(bool toCommitted) => toCommitted ? Fate == Fate.Committed : Fate is Fate.Open or Fate.Committed or Fate.Aborted;
}
