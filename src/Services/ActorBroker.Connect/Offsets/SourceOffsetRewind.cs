using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Connect.Offsets;

/// <summary>Moves a source connector's offsets back to the last ones whose records are known to be mirrored.</summary>
internal sealed class SourceOffsetRewind(string connector)
{
    private readonly Dictionary<(TopicPartition Partition, string Key), (string? Safe, string? Latest)> offsets = [];

    public bool HasOffsets => offsets.Values.Any(static one => one.Latest is not null);

    public bool IsNeeded => Changes.Any();

    /// <summary>Gets whether a partition has no earlier offset, so that the connector reads it from the beginning.</summary>
    public bool Resets => Changes.Any(static one => one.Value is null);

    /// <summary>Gets the offsets at which the connector resumes.</summary>
    public IEnumerable<IReadOnlyDictionary<string, object?>> Offsets =>
        from one in offsets
        where one.Value is { Latest: not null, Safe: not null }
        select OffsetJson.ReadValue(new(one.Key.Key, one.Value.Safe))!;

    /// <summary>Gets the records to write. An offset that was reset stays reset.</summary>
    private IEnumerable<ProducerRecord> Changes =>
        from one in offsets
        where one.Value.Latest is not null && one.Value.Latest != one.Value.Safe
        select new ProducerRecord(one.Key.Partition.Topic, one.Key.Key, one.Value.Safe) { Partition = one.Key.Partition.Partition };

    /// <summary>Accepts the next record of an offsets topic.</summary>
    /// <param name="isSafe">Whether the mirrors have everything that was written before it.</param>
    public void Accept(ConsumeResult record, bool isSafe)
    {
        if (record.KeyText is { } text && (offsets.TryGetValue((record.Partition, text), out var known)
            || OffsetJson.ReadKey(text, connector) is not null))
        {
            var value = record.ValueText is { Length: > 0 } json ? json : null;
            offsets[(record.Partition, text)] = (isSafe ? value : known.Safe, value);
        }
    }

    public async Task WriteAsync(ClientOptions access, CancellationToken cancellation)
    {
        var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = access.BootstrapServers, Connect = access.Connect, ClientId = access.ClientId, PushMetrics = false,
        });
        try
        {
            await Task.WhenAll(Changes.Select(record => producer.ProduceAsync(record, cancellation)));
        }
        finally
        {
            await producer.CloseAsync(new CancellationToken(canceled: true));
        }
    }
}
