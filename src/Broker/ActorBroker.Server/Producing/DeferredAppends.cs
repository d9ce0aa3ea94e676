using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Records;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Producing;

/// <summary>
/// The appends of a produce request whose schema validation cannot finish on the network thread. The connection's next
/// request waits until they are sent or rejected, so that a producer's batches keep their order.
/// </summary>
internal sealed class DeferredAppends(ISchemaValidator? validator, RequestContext context, ProduceOperation operation)
{
    private const int MinTimeoutMs = 1_000;
    private const int MaxTimeoutMs = 10_000;

    private readonly List<(PartitionAppend Append, BatchSchemaCheck Check)> appends = [];
    private readonly SchemaAdmission schemas = new(validator);

    public void Add(PartitionAppend append, BatchSchemaCheck check) => appends.Add((append, check));

    /// <summary>Takes over the rest of <see cref="ProduceOperation.Start"/>. Call it before the request's handler returns.</summary>
    public void Start(int timeoutMs, TransactionalAppends? transaction)
    {
        context.HoldNext();
        _ = Task.Run(() => RunAsync(Math.Clamp(timeoutMs, MinTimeoutMs, MaxTimeoutMs), transaction));
    }

    private async Task RunAsync(int timeoutMs, TransactionalAppends? transaction)
    {
        using var timeout = new CancellationTokenSource(timeoutMs);
        foreach (var (append, check) in appends)
        {
            if (await AdmitAsync(append, check, timeout.Token).ConfigureAwait(false))
            {
                append.Send(transaction);
            }
        }

        if (transaction?.Send() ?? true)
        {
            context.LetNextStart();
        }

        operation.Decided();
    }

    /// <summary>Returns true, or rejects the append.</summary>
    private async Task<bool> AdmitAsync(PartitionAppend append, BatchSchemaCheck check, CancellationToken timeout)
    {
        ProduceError error;
        List<RecordError>? invalid = null;
        try
        {
            invalid = await schemas.FindErrorsAsync(check, timeout).ConfigureAwait(false);
            if (invalid is not [var first, ..])
            {
                return true;
            }

            error = new(ErrorCode.InvalidRecord, $"Record {first.BatchIndex} of the batch failed schema validation. {first.Message}");
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // Every client retries this error, and knows that the batch was not stored.
            var reason = failure is IOException ? failure.Message : "Validation timed out. If this persists, send smaller batches.";
            error = new(ErrorCode.NotEnoughReplicas, $"Failed to validate the batch's schemas. {reason}");
            operation.NoteRefused(append.Partition.Id, append.Batches.Span, error.Code);
        }
        catch (Exception defect)
        {
            operation.Abandon(defect);
            error = new(ErrorCode.UnknownServerError);
        }

        append.ReportRecords(invalid ?? []);
        append.Refuse(error);
        return false;
    }
}
