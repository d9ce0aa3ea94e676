using System.Collections.Concurrent;
using ActorBroker.Client;

namespace ActorBroker.Connect.Offsets;

/// <summary>
/// The offsets of one source connector. Its own store, if it has one, takes precedence, and the worker's store receives
/// a copy. <see cref="Find"/> is thread-safe; the other methods are called one at a time.
/// </summary>
/// <param name="topic">The topic that transactions write to.</param>
internal sealed class SourceOffsetTable(string connector, string topic, ISourceOffsetStore shared, ISourceOffsetStore? own)
    : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, StoredPartition> partitions = [];
    private readonly Dictionary<string, OffsetRecord> uncopied = [];

    public IEnumerable<IReadOnlyDictionary<string, object?>> Partitions =>
        partitions.OrderBy(static entry => entry.Key, StringComparer.Ordinal).Select(static entry => entry.Value.Partition);

    public string? TopicId => (own ?? shared).TopicId;

    public async Task LoadAsync(CancellationToken cancellation)
    {
        var records = await shared.ReadAsync(cancellation);
        foreach (var record in own is null ? records : records.Concat(await own.ReadAsync(cancellation)))
        {
            if (OffsetJson.ReadKey(record.Key, connector) is { } partition)
            {
                var stored = partitions.GetOrAdd(OffsetJson.IdOf(partition), new StoredPartition(partition, record.Key));
                stored.Keys.Add(record.Key);
                stored.Value = record.Value;
            }
        }
    }

    public IReadOnlyDictionary<string, object?>? Find(IReadOnlyDictionary<string, object?> partition) =>
        partitions.TryGetValue(OffsetJson.IdOf(partition), out var stored)
            ? OffsetJson.ReadValue(new(stored.Keys.First(), stored.Value))
            : null;

    /// <summary>Stores the positions of distinct partitions.</summary>
    /// <param name="transaction">A producer whose open transaction is committed with the positions, or null.</param>
    public async Task CommitAsync(IEnumerable<SourcePosition> positions, KafkaProducer? transaction, CancellationToken cancellation)
    {
        var changes = positions.Select(one => (Stored: GetOrAdd(one.Partition), Value: OffsetJson.ValueOf(one.Offset))).ToList();
        var records = changes.SelectMany(static one => one.Stored.Keys.Select(key => new OffsetRecord(key, one.Value))).ToList();
        if (own is not null && records.FindAll(static record => record.Value is null) is { Count: > 0 } tombstones)
        {
            // The copy is deleted first, or it would reappear after a crash (KAFKA-15018).
            tombstones.ForEach(record => uncopied.Remove(record.Key));
            await shared.WriteAsync(tombstones, cancellation);
        }

        await (transaction is null ? (own ?? shared).WriteAsync(records, cancellation) : CommitAsync(transaction, records, cancellation));
        changes.ForEach(static change => change.Stored.Value = change.Value);
        foreach (var record in records.Where(record => own is not null && record.Value is not null))
        {
            uncopied[record.Key] = record;
        }
    }

    /// <summary>Copies the offsets committed to the connector's own store to the worker's.</summary>
    public async Task CopyAsync(CancellationToken cancellation)
    {
        if (uncopied.Count > 0)
        {
            await shared.WriteAsync([.. uncopied.Values], cancellation);
            uncopied.Clear();
        }
    }

    public ValueTask DisposeAsync() => own?.DisposeAsync() ?? default;

    private async Task CommitAsync(KafkaProducer transaction, List<OffsetRecord> records, CancellationToken cancellation)
    {
        foreach (var record in records)
        {
            // The connector's overrides may have changed the producer's partitioner.
            var message = new ProducerRecord(topic, record.Key, record.Value);
            var count = (await transaction.PartitionsOfAsync(topic, cancellation)).Count;
            var partition = Murmur2.PartitionOf(message.Key!.Value.Span, count);
            await transaction.EnqueueAsync(message with { Partition = partition }, null, cancellation);
        }

        await transaction.CommitTransactionAsync(cancellation);
    }

    private StoredPartition GetOrAdd(IReadOnlyDictionary<string, object?> partition) =>
        partitions.GetOrAdd(OffsetJson.IdOf(partition), _ => new StoredPartition(partition, OffsetJson.KeyOf(connector, partition)));

    private sealed class StoredPartition(IReadOnlyDictionary<string, object?> partition, string key)
    {
        public IReadOnlyDictionary<string, object?> Partition => partition;

        /// <summary>Gets every spelling of the key that was found. Compaction and Java workers compare bytes.</summary>
        public HashSet<string> Keys { get; } = [key];

        public string? Value { get; set; }
    }
}
