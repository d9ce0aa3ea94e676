using ActorBroker.Protocol;
using ActorBroker.Server.Network;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Server.Producing;

/// <summary>
/// The appends of a produce request that are part of a transaction. They go to their partitions when these take them; until then the connection's next request waits, so that the producer's batches
/// stay in their order.
/// </summary>
internal sealed class TransactionalAppends(TransactionGate gate, RequestContext context, ProduceOperation operation, TransactionalWriter writer)
{
    private readonly List<PartitionAppend> appends = [];

    public void Add(PartitionAppend append) => appends.Add(append);

    /// <summary>Call it from the request's handler, or while the connection's next request is held.</summary>
    /// <returns>False if the appends wait for the coordinator. The next request is then released after them.</returns>
    public bool Send()
    {
        if (writer.IsKnownTo(appends.Select(static append => append.Partition)))
        {
            appends.ForEach(static append => append.Send());
            return true;
        }

        context.HoldNext();
        _ = SendAdmittedAsync();
        return false;
    }

    private async Task SendAdmittedAsync()
    {
        ErrorCode[] errors;
        try
        {
            errors = await gate.EnterAsync(writer, [.. appends.Select(static append => new TransactionalWrite(append.Partition, append.BaseSequence))]).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            // Nobody above would catch it: a bug costs the connection, not the process.
            operation.Abandon(exception);
            errors = [.. appends.Select(static _ => ErrorCode.UnknownServerError)];
        }

        for (var i = 0; i < errors.Length; i++)
        {
            if (errors[i] == ErrorCode.None)
            {
                appends[i].Send();
            }
            else
            {
                appends[i].Refuse(ToProduceError(errors[i]));
            }
        }

        context.LetNextStart();
    }

    /// <summary>What producers know to repeat: those of old versions do not expect the errors of a coordinator here.</summary>
    private ProduceError ToProduceError(ErrorCode error) => error switch
    {
        ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator => AskAgain(error),
        ErrorCode.ConcurrentTransactions when writer.Support != TransactionSupport.AddsPartitions => AskAgain(error),
        ErrorCode.InvalidTxnState or ErrorCode.TransactionAbortable => new ProduceError(error, "The partition was not added to the transaction."),
        _ => new ProduceError(error),
    };

    private static ProduceError AskAgain(ErrorCode error) =>
        new(ErrorCode.NotEnoughReplicas, $"Failed to verify that the partition is in the transaction: {error}.");
}
