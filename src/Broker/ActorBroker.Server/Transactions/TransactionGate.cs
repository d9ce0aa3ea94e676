using ActorBroker.Coordination;
using ActorBroker.Coordinators;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Transactions;

/// <summary>A partition that records of a transaction are for.</summary>
/// <param name="Sequence">Of the first batch; -1 when a coordinator writes for the producer.</param>
public readonly record struct TransactionalWrite(Partition Partition, int Sequence);

/// <summary>
/// Lets the first records of a transaction into a partition only when the transaction's coordinator knows of the partition, and so will end the transaction there (KIP-890). What is open
/// already costs a look.
/// </summary>
public sealed class TransactionGate(ITransactionPartitions coordinators, Func<ProducerIdOptions> options)
{
    /// <summary>Asks for those partitions that the transaction has not reached yet, once for all of them.</summary>
    /// <returns>For each partition None when it takes the records now, else why not.</returns>
    public async Task<ErrorCode[]> EnterAsync(TransactionalWriter writer, IReadOnlyList<TransactionalWrite> writes)
    {
        var errors = new ErrorCode[writes.Count];
        var announced = await Task.WhenAll(writes.Select(write => Announce(writer, write))).ConfigureAwait(false);
        var isNew = new List<int>();
        for (var i = 0; i < errors.Length; i++)
        {
            errors[i] = announced[i].Error.ToErrorCode();
            if (announced[i].Number != 0)
            {
                isNew.Add(i);
            }
        }

        var verdicts = isNew.Count > 0 ? await AskAsync(writer, [.. isNew.Select(i => writes[i].Partition.Id)]).ConfigureAwait(false) : [];
        for (var i = 0; i < isNew.Count; i++)
        {
            var place = isNew[i];
            errors[place] = verdicts[i] switch
            {
                CoordinatorError.ProducerFenced => ErrorCode.InvalidProducerEpoch,
                CoordinatorError.InvalidTransactionState when writer.Support != TransactionSupport.Verifies => ErrorCode.TransactionAbortable,
                var verdict => verdict.ToErrorCode(),
            };
            if (errors[place] == ErrorCode.None)
            {
                writes[place].Partition.AdmitTransaction(writer.Producer.Id, writer.Producer.Epoch, announced[place].Number);
            }
        }

        return errors;
    }

    private static Task<TransactionAnnounced> Announce(TransactionalWriter writer, in TransactionalWrite write) =>
        write.Partition.HasTransaction(writer.Producer.Id, writer.Producer.Epoch)
            ? Task.FromResult(default(TransactionAnnounced))
            : write.Partition.AnnounceTransactionAsync(writer.Producer.Id, writer.Producer.Epoch, write.Sequence, writer.Support == TransactionSupport.AddsPartitions);

    private async Task<IReadOnlyList<CoordinatorError>> AskAsync(TransactionalWriter writer, TopicPartition[] partitions)
    {
        var settings = options();
        var isVerifyOnly = writer.Support != TransactionSupport.AddsPartitions;
        if (isVerifyOnly && !settings.VerifyTransactions)
        {
            return new CoordinatorError[partitions.Length];
        }

        var request = new TransactionPartitions(writer.TransactionalId, writer.Producer, partitions, isVerifyOnly);
        var startedAt = Environment.TickCount64;
        while (true)
        {
            var answer = new TaskCompletionSource<IReadOnlyList<CoordinatorError>>(TaskCreationOptions.RunContinuationsAsynchronously);
            coordinators.Ask(request, answer.SetResult);
            var verdicts = await answer.Task.ConfigureAwait(false);

            // The markers of the transaction before are on their way: it takes a moment, and producers would wait for longer.
            var isOver = Environment.TickCount64 - startedAt >= settings.AddPartitionsRetryMaxMs;
            if (isVerifyOnly || isOver || !verdicts.Contains(CoordinatorError.ConcurrentTransactions))
            {
                return verdicts;
            }

            await Task.Delay(settings.AddPartitionsRetryPauseMs).ConfigureAwait(false);
        }
    }
}
