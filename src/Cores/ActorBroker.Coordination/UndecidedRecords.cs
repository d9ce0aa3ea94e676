using ActorBroker.Model;

namespace ActorBroker.Coordination;

/// <summary>Committed records of transactions that have not ended yet, by producer and in the order of the log. They count only when their transaction is committed.</summary>
public sealed class UndecidedRecords<TRecord>
    where TRecord : class
{
    /// <summary>Null until there is a record: most of what is coordinated never has one, and there may be tens of thousands.</summary>
    private Dictionary<ProducerId, List<(long Place, TRecord Record)>>? byProducer;
    private long lastPlace;

    public bool IsEmpty => byProducer is not { Count: > 0 };

    public IEnumerable<TRecord> All => byProducer is null ? [] : byProducer.Values.SelectMany(static records => records).Select(static held => held.Record);

    /// <summary>A number for the newest record of the log: larger than those of all before it.</summary>
    internal long NextPlace() => ++lastPlace;

    internal void Add(ProducerId producer, TRecord record)
    {
        byProducer ??= [];
        if (!byProducer.TryGetValue(producer, out var records))
        {
            byProducer.Add(producer, records = []);
        }

        records.Add((NextPlace(), record));
    }

    /// <summary>The records of a transaction that ended, with their places in the log.</summary>
    internal IReadOnlyList<(long Place, TRecord Record)> Take(ProducerId producer) =>
        byProducer is not null && byProducer.Remove(producer, out var records) ? records : [];
}
