using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>A transactional producer that notes what it does and is told.</summary>
internal sealed class RecordedProducer(LoadContext context, ProducerHistory history, ProducerOptions options) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly KafkaProducer producer = new(options);
    private TransactionHistory? transaction;

    public ProducerHistory History => history;

    /// <summary>Takes the place of the producer before, if there was one.</summary>
    /// <exception cref="KafkaException">There is no place to be had now.</exception>
    public async Task InitAsync(ProducerHistory? before)
    {
        await producer.InitTransactionsAsync();
        before?.Fence(LoadContext.NowUs);
    }

    /// <exception cref="KafkaException">Another producer has the place.</exception>
    public void Begin(GroupHistory? group = null)
    {
        producer.BeginTransaction();
        transaction = context.History.Begin(history);
        transaction.Group = group;
    }

    /// <summary>Writes one record; completes before it is delivered.</summary>
    /// <param name="hops">How often it was transformed.</param>
    /// <exception cref="KafkaException">The transaction can only be aborted.</exception>
    public async Task WriteAsync(int partition, int hops = 0, Source? source = null)
    {
        var write = transaction!.Write(partition, LoadContext.NowUs, source);
        var to = context.Topics[partition];
        var key = new[] { (byte)('0' + hops) };
        await producer.EnqueueAsync(new ProducerRecord(to.Topic, key, write.Id.ToValue(), to.Partition), report =>
        {
            if (report.Metadata is { } stored)
            {
                write.Acknowledge(stored.Offset);
            }
        });
    }

    /// <exception cref="KafkaException">The transaction can only be aborted.</exception>
    public Task SendOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata member) => producer.SendOffsetsToTransactionAsync(offsets, member);

    /// <summary>Commits, and asks until the outcome is known. Where that is refused nothing is committed, and it aborts.</summary>
    public async Task<Outcome> CommitAsync()
    {
        transaction!.CommitAskedUs = LoadContext.NowUs;
        if (await EndAsync(isCommit: true) is { } refusal && refusal.Error != ErrorCode.ProducerFenced && !refusal.IsRetriable)
        {
            transaction.End(Outcome.Aborted, LoadContext.NowUs);
            await EndAsync(isCommit: false);
        }

        return transaction.Outcome;
    }

    /// <summary>Aborts, and asks until that is done; false when this producer can do nothing more.</summary>
    public async Task<bool> AbortAsync() => await EndAsync(isCommit: false) is null;

    public ValueTask DisposeAsync() => producer.DisposeAsync();

    /// <summary>Why the transaction was not ended, or null when it was.</summary>
    private async Task<KafkaException?> EndAsync(bool isCommit)
    {
        var deadline = LoadContext.NowUs + (long)Patience.TotalMicroseconds;
        while (true)
        {
            try
            {
                await (isCommit ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
                transaction!.End(isCommit ? Outcome.Committed : Outcome.Aborted, LoadContext.NowUs);
                return null;
            }
            catch (KafkaException problem)
            {
                context.Refused(isCommit ? "commit" : "abort", problem);
                if (!problem.IsRetriable || LoadContext.NowUs > deadline)
                {
                    return problem;
                }
            }
        }
    }

    /// <summary>How often a record was transformed, by its key.</summary>
    public static int HopsOf(ConsumeResult record) => int.Parse(record.KeyText!, CultureInfo.InvariantCulture);
}
