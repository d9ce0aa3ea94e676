using ActorBroker.Model;

namespace ActorBroker.Coordination.Transactions;

/// <summary>What producers, partition leaders and administrators ask of the coordinator of a transactional id.</summary>
public abstract record TransactionRequest(RequestToken Token) : CoordinatorEvent.Request(Token)
{
    /// <summary>A producer begins, or begins again: what an earlier one of the same transactional id left open is aborted.</summary>
    /// <param name="Known">What the producer has already, since version 3 of the request; none for a new one.</param>
    public sealed record Init(RequestToken Token, int TimeoutMs, ProducerIdentity Known) : TransactionRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    /// <summary>These partitions are about to be written to.</summary>
    public sealed record AddPartitions(RequestToken Token, ProducerIdentity Producer, IReadOnlyCollection<TopicPartition> Partitions, TransactionVersion Version) : TransactionRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    /// <summary>A leader asks whether partitions are in the transaction.</summary>
    public sealed record Verify(RequestToken Token, ProducerIdentity Producer, IReadOnlyCollection<TopicPartition> Partitions) : TransactionRequest(Token);

    public sealed record End(RequestToken Token, ProducerIdentity Producer, bool IsCommit, TransactionVersion Version) : TransactionRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    public sealed record Describe(RequestToken Token) : TransactionRequest(Token);
}

/// <summary>What a marker's way to the partitions has come to.</summary>
public abstract record MarkerEvent(ProducerIdentity Producer) : CoordinatorEvent
{
    /// <summary>These partitions know of the end, or are gone.</summary>
    public sealed record Written(ProducerIdentity Producer, IReadOnlyCollection<TopicPartition> Partitions) : MarkerEvent(Producer);

    /// <summary>A partition knows a newer epoch of the producer or of the coordinator: who is newer finishes the transaction.</summary>
    public sealed record Fenced(ProducerIdentity Producer) : MarkerEvent(Producer);
}
