using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.Faults.Tests;

/// <summary>A history of two partitions that is made by hand, with a clock that goes on by one with each step.</summary>
internal sealed class HandMade
{
    private readonly Dictionary<string, ProducerHistory> producers = [];
    private readonly List<StoredRecord>[] stored = [[], []];
    private long nowUs;

    public TransactionTrace History { get; } = new(["left", "right"]);

    public long Now => ++nowUs;

    /// <summary>The producer of this transactional id; a new one where the last one was fenced.</summary>
    public ProducerHistory Producer(string id)
    {
        if (!producers.TryGetValue(id, out var producer) || producer.FencedUs != long.MaxValue)
        {
            producers[id] = producer = new ProducerHistory(id, 1);
        }

        return producer;
    }

    /// <summary>A transaction that writes one record to each of these partitions, is told that they are stored, and asks to be committed.</summary>
    public TransactionHistory Transaction(ProducerHistory producer, Outcome outcome, params int[] partitions)
    {
        var transaction = History.Begin(producer);
        foreach (var partition in partitions)
        {
            transaction.Write(partition, Now);
        }

        if (outcome != Outcome.Aborted)
        {
            transaction.CommitAskedUs = Now;
        }

        transaction.End(outcome, Now);
        return transaction;
    }

    /// <inheritdoc cref="Transaction(ProducerHistory, Outcome, int[])"/>
    public TransactionHistory Transaction(Outcome outcome, params int[] partitions) => Transaction(Producer("a"), outcome, partitions);

    /// <summary>Puts records of a transaction, in order, behind what their partitions hold.</summary>
    public HandMade Store(Fate fate, params WriteHistory[] writes)
    {
        foreach (var write in writes)
        {
            stored[write.Partition].Add(new StoredRecord(write.Id, fate));
        }

        return this;
    }

    public HandMade Store(TransactionHistory transaction, Fate fate) => Store(fate, [.. transaction.Writes]);

    public HandMade StoreMarker(int partition)
    {
        stored[partition].Add(new StoredRecord(WriteId.None, Fate.Marker));
        return this;
    }

    /// <summary>A reader that begins with the first offset of each partition and is handed these records.</summary>
    public ReaderHistory Reader(bool readsCommitted, params (int Partition, long Offset)[] offsets)
    {
        var reader = History.NewReader("reader", readsCommitted);
        reader.MoveTo(Now, 0, 0);
        reader.MoveTo(Now, 1, 0);
        foreach (var (partition, offset) in offsets)
        {
            reader.Record(Now, partition, offset, stored[partition][(int)offset].Id);
        }

        return reader;
    }

    public IReadOnlyList<Violation> Check()
    {
        History.Stored = [.. stored.Select(static records => records.ToArray())];
        return TransactionChecker.Check(History);
    }

    /// <summary>Fails unless there is exactly one anomaly, and of this kind.</summary>
    public void Expect(ViolationKind kind) => Assert.Equal(kind, Assert.Single(Check()).Kind);

    public void ExpectNone() => Assert.Empty(Check());
}
