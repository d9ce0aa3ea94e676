using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Storage.Tests.Fixtures;

/// <summary>Does for a log what is done for it when a coordinator says that a transaction is known.</summary>
internal static class Transactions
{
    /// <summary>Lets the transaction of a batch in; nothing happens for batches outside of transactions, and markers.</summary>
    public static void Admit(PartitionLog log, byte[] batch, bool raisesEpochs = false)
    {
        if (RecordBatchView.TryRead(batch, out var view, out _) && view is { IsTransactional: true, IsControl: false })
        {
            var transaction = new NewTransaction(new ProducerId(view.ProducerId), new ProducerEpoch(view.ProducerEpoch), view.BaseSequence, raisesEpochs);
            if (log.AnnounceTransaction(transaction, 0, out var number) == AppendStatus.Appended)
            {
                log.AdmitTransaction(transaction.Producer, transaction.Epoch, number);
            }
        }
    }
}
