using ActorBroker.Client;

namespace ActorBroker.Faults.Mirroring;

/// <summary>An idempotent or transactional producer that writes unique keys to all partitions of a site.</summary>
internal sealed class SiteProducer : IDisposable
{
    private const int RecordsPerPartition = 20;
    private readonly KafkaProducer producer;

    public SiteProducer(Site site, bool transactional = false)
    {
        producer = new(new ProducerOptions
        {
            BootstrapServers = site.Cluster.Bootstrap,
            TransactionalId = transactional ? Guid.NewGuid().ToString() : null,
            TransactionTimeoutMs = 600_000,
        });
        if (transactional)
        {
            producer.InitTransactionsAsync().Wait();
        }
    }

    public SiteRecord[] Write() => Task.WhenAll(
        Enumerable.Range(0, RecordsPerPartition * Site.Partitions.Length).Select(i => WriteAsync(i % Site.Partitions.Length))).Result;

    /// <summary>Writes records in a new transaction, and leaves it open.</summary>
    public SiteRecord[] BeginTransaction()
    {
        producer.BeginTransaction();
        return Write();
    }

    public void EndTransaction(bool commit) => (commit ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync()).Wait();

    /// <summary>Writes until an error names the link, and returns the records that were acknowledged.</summary>
    public async Task<List<SiteRecord>> WriteUntilRejectedAsync(CancellationToken cancellation)
    {
        var records = new List<SiteRecord>();
        try
        {
            while (true)
            {
                records.Add(await WriteAsync(records.Count % Site.Partitions.Length));
                await Task.Delay(TimeSpan.FromMilliseconds(5), cancellation);
            }
        }
        catch (KafkaException error) when (error.Message.Contains(Site.Link, StringComparison.Ordinal))
        {
            return records;
        }
    }

    public void Dispose() => producer.DisposeAsync().AsTask().Wait();

    private async Task<SiteRecord> WriteAsync(int partition)
    {
        var key = Guid.NewGuid().ToString();
        var stored = await producer.ProduceAsync(new ProducerRecord(Site.Topic, key, key) with { Partition = partition });
        return new(partition, stored.Offset, key);
    }
}
