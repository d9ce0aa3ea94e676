using System.Text.Json.Serialization;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>One producer, from its start to its end. Others of the same transactional id come before and after it.</summary>
internal sealed class ProducerHistory(string transactionalId, int life)
{
    private long fencedUs = long.MaxValue;

    public string TransactionalId => transactionalId;

    /// <summary>When the next producer of the transactional id had its place for sure.</summary>
    public long FencedUs => Volatile.Read(ref fencedUs);

    public void Fence(long nowUs) => Interlocked.CompareExchange(ref fencedUs, nowUs, long.MaxValue);

    public override string ToString() => $"{transactionalId}, life {life}";
}

/// <summary>What its producer knows of how a transaction ended.</summary>
internal enum Outcome
{
    /// <summary>It was told neither: committed or aborted, but whole.</summary>
    Unknown,
    Committed,
    Aborted,
}

/// <summary>One transaction as its producer saw it.</summary>
internal sealed class TransactionHistory(int number, ProducerHistory producer)
{
    public int Number => number;

    public ProducerHistory Producer => producer;

    public List<WriteHistory> Writes { get; } = [];

    /// <summary>When it was asked to be committed for the first time; never, if it was not.</summary>
    public long CommitAskedUs { get; set; } = long.MaxValue;

    /// <summary>When its outcome was told.</summary>
    public long EndedUs { get; set; } = long.MaxValue;

    public Outcome Outcome { get; set; }

    /// <summary>The group whose offsets it committed; null for none.</summary>
    [JsonIgnore]
    public GroupHistory? Group { get; set; }

    public WriteHistory Write(int partition, long askedUs, Source? source = null)
    {
        var write = new WriteHistory(new WriteId(number, Writes.Count), partition, askedUs, source);
        Writes.Add(write);
        return write;
    }

    public void End(Outcome outcome, long nowUs) => (Outcome, EndedUs) = (outcome, nowUs);

    public override string ToString() => $"transaction {number} of {producer}";
}

/// <summary>The record from which another one was made.</summary>
internal readonly record struct Source(int Partition, long Offset);

/// <summary>One record that was given to a producer.</summary>
internal sealed class WriteHistory(WriteId id, int partition, long askedUs, Source? source)
{
    private long offset = -1;

    public WriteId Id => id;

    public int Partition => partition;

    public long AskedUs => askedUs;

    public Source? Source => source;

    public bool IsAcknowledged { get; private set; }

    /// <summary>Where it was acknowledged; -1 when that was not said.</summary>
    public long Offset => offset;

    public void Acknowledge(long offset)
    {
        this.offset = offset;
        IsAcknowledged = true;
    }
}
