using System.Runtime.InteropServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Producing;

/// <summary>The append of one partition's batches of a produce request.</summary>
internal sealed class PartitionAppend : Append
{
    private const short FirstVersionWithBatches = 3;
    private const short FirstVersionWithZstd = 7;

    private readonly ProduceOperation operation;
    private readonly Partition partition;
    private readonly ProduceResponse.PartitionProduceResponse answer;
    private ValidationResult validated;
    private bool isWaiting;

    public PartitionAppend(ProduceOperation operation, Partition partition, ProduceResponse.PartitionProduceResponse answer, RequiredAcks acks)
    {
        this.operation = operation;
        this.partition = partition;
        this.answer = answer;
        Acks = acks;
    }

    public Partition Partition => partition;

    /// <summary>Whether the batch, which is validated, is part of a transaction.</summary>
    public bool IsTransactional => RecordBatchView.TryRead(Batches.Span, out var batch, out _) && batch.IsTransactional;

    /// <summary>Of the batch, which is validated.</summary>
    public int BaseSequence => RecordBatchView.TryRead(Batches.Span, out var batch, out _) ? batch.BaseSequence : RecordBatch.NoSequence;

    public override bool MayOvertakeRefused => !operation.Refused.IsEmpty;

    public override bool OvertakesRefused(bool isNext) => operation.Refused.IsBehind(partition.Id, Batches.Span, isNext);

    /// <summary>Checks the batches by the topic's settings, and converts those of old producers.</summary>
    public bool TryValidate(RecordsPayload? records, short version, long nowMs, out ProduceError refused)
    {
        partition.Traffic.Add(TopicCount.ProduceRequests);
        if (records is null || !records.TryGetMemory(out var memory) || memory.IsEmpty)
        {
            refused = new ProduceError(ErrorCode.InvalidRecord, "The request contains no records for the partition.");
            partition.Traffic.Add(TopicCount.FailedProduceRequests);
            return false;
        }

        var options = partition.Validation with
        {
            NowMs = nowMs,
            MinimumMagic = version >= FirstVersionWithBatches ? (byte)2 : (byte)0,
            AllowsZstd = version >= FirstVersionWithZstd,
        };
        // The frame is this request's alone: offsets and epochs are patched where the batch lies.
        validated = BatchValidator.Validate(MemoryMarshal.AsMemory(memory), options);
        if (!validated.IsValid)
        {
            ReportRecords(validated.RecordErrors);
            refused = new ProduceError(validated.Error.ToErrorCode(), validated.Message);
            CountRefused(refused.Code, memory.Length);
            validated.Dispose();
            return false;
        }

        Batches = validated.Batches;
        LogAppendTimeMs = options.TimestampType == TimestampType.LogAppendTime ? nowMs : -1;
        refused = default;
        return true;
    }

    /// <summary>Hands the batches to the partition.</summary>
    public void Send() => partition.Append(this);

    /// <summary>Sends the batch, or leaves it to the transaction that it is part of.</summary>
    public void Send(TransactionalAppends? transaction)
    {
        if (transaction is not null && IsTransactional)
        {
            transaction.Add(this);
        }
        else
        {
            Send();
        }
    }

    /// <summary>Lists the invalid records in the response (KIP-467).</summary>
    public void ReportRecords(IEnumerable<RecordError> errors) =>
        answer.RecordErrors = [.. errors.Select(static error => new ProduceResponse.BatchIndexAndErrorMessage
        {
            BatchIndex = error.BatchIndex,
            BatchIndexErrorMessage = error.Message,
        })];

    /// <summary>Answers for batches that do not go to the partition.</summary>
    public void Refuse(in ProduceError error)
    {
        CountRefused(error.Code, Batches.Length);
        validated.Dispose();
        operation.Fail(answer, error, partition.Id);
        operation.Decided();
    }

    public override void Written()
    {
        isWaiting = true;
        operation.BeginWait();
    }

    public override void Complete(in AppendOutcome outcome)
    {
        if (isWaiting)
        {
            operation.EndWait();
        }

        if (outcome.Error != ReplicaError.None)
        {
            operation.NoteRefused(partition.Id, Batches.Span, outcome.Error.ToErrorCode());
        }

        validated.Dispose();
        if (outcome.Error == ReplicaError.None)
        {
            operation.NoteWritten(partition, Batches.Length, validated.RecordCount);
            answer.BaseOffset = outcome.BaseOffset.Value;
            answer.LogAppendTimeMs = outcome.LogAppendTimeMs;
            answer.LogStartOffset = outcome.LogStartOffset.Value;
        }
        else
        {
            CountRefused(outcome.Error.ToErrorCode(), Batches.Length);
            operation.Fail(answer, new ProduceError(outcome.Error.ToErrorCode(), outcome.Message), partition.Id);
        }

        operation.Decided();
    }

    private void CountRefused(ErrorCode error, int bytes)
    {
        var traffic = partition.Traffic;
        traffic.Add(TopicCount.FailedProduceRequests);
        switch (error)
        {
            case ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge:
                traffic.Add(TopicCount.BytesRejected, bytes);
                break;
            case ErrorCode.CorruptMessage:
                traffic.Add(TopicCount.CorruptRecords);
                break;
            case ErrorCode.OutOfOrderSequenceNumber:
                traffic.Add(TopicCount.OutOfOrderRecords);
                break;
        }
    }
}
