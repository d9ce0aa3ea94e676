using System.Numerics;
using System.Text.Json;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Client;

/// <summary>A snapshot of the topic in which links store checkpoints, and services their takeovers. See docs/formats/standby.md.</summary>
internal sealed class StandbyLog
{
    public const string Topic = Inventory.StandbyTopic;
    public const int MaxRecordBytes = 16 << 20;

    private const int Slots = 16;

    private readonly Dictionary<string, (long Offset, string Value)> entries = [];

    public static async Task<StandbyLog> ReadAsync(ClientOptions access, CancellationToken cancellation)
    {
        var log = new StandbyLog();
        await TopicScan.ReadAsync(access, Topic, record => log.Apply(record.KeyText ?? "", record.ValueText, record.Offset), cancellation)
            .ConfigureAwait(false);
        return log;
    }

    /// <summary>Returns the record that makes a link's services take over after its switch.</summary>
    public static (string Key, string Value) RecordOf(Guid link) => ($"link/{link:N}", "{}");

    /// <summary>Returns a record in a slot. Each is reused half as often as the one before, so checkpoints of all ages remain.</summary>
    /// <param name="number">The number of checkpoints that the link has stored. Its first is kept longest.</param>
    public static (string Key, string Value) RecordOf(Guid link, long number, SourceCheckpoint checkpoint) => (
        $"checkpoint/{link:N}/{Math.Min(BitOperations.TrailingZeroCount(number), Slots - 1)}",
        JsonSerializer.Serialize(checkpoint, StandbyJson.Default.SourceCheckpoint));

    public static (string Key, string Value) RecordOf(string service, TakeoverRecord takeover) =>
        (KeyOf(service), JsonSerializer.Serialize(takeover, StandbyJson.Default.TakeoverRecord));

    public static async Task AppendAsync(ClientOptions access, (string Key, string Value) record, CancellationToken cancellation)
    {
        var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = access.BootstrapServers,
            Connect = access.Connect,
            ClientId = access.ClientId,
            AllowAutoCreateTopics = false,
            EnableIdempotence = false,
            MaxRequestBytes = MaxRecordBytes,
            PushMetrics = false,
        });
        try
        {
            await producer.ProduceAsync(new(Topic, record.Key, record.Value), cancellation).ConfigureAwait(false);
        }
        finally
        {
            await producer.CloseAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        }
    }

    public void Apply(string key, string? value, long offset)
    {
        if (value is null)
        {
            entries.Remove(key);
        }
        else
        {
            entries[key] = (offset, value);
        }
    }

    /// <summary>Returns whether the link carries, or has carried, a service.</summary>
    public bool Has(Guid link) => entries.ContainsKey(RecordOf(link).Key);

    /// <summary>Returns a service's takeover after the given switch; null if it has not happened yet.</summary>
    public TakeoverRecord? FindTakeover(string service, Guid topicId, int sealEpoch) =>
        entries.TryGetValue(KeyOf(service), out var entry)
        && JsonSerializer.Deserialize(entry.Value, StandbyJson.Default.TakeoverRecord) is { } found
        && (found.TopicId, found.SealEpoch) == (topicId, sealEpoch)
            ? found
            : null;

    /// <summary>Returns a link's checkpoints, newest first. Those before the service's last takeover describe an earlier history.</summary>
    public List<SourceCheckpoint> CheckpointsOf(Guid link, string service)
    {
        var (prefix, since) = ($"checkpoint/{link:N}/", entries.TryGetValue(KeyOf(service), out var last) ? last.Offset : -1);
        return [.. from entry in entries
                   where entry.Key.StartsWith(prefix, StringComparison.Ordinal) && entry.Value.Offset > since
                   orderby entry.Value.Offset descending
                   select JsonSerializer.Deserialize(entry.Value.Value, StandbyJson.Default.SourceCheckpoint)!];
    }

    /// <summary>Returns the number of a link's next checkpoint, so that a new writer does not overwrite the oldest ones first.</summary>
    public long NextNumberOf(Guid link)
    {
        var since = entries.Where(static entry => entry.Key.StartsWith(KeyOf(""), StringComparison.Ordinal))
            .Select(static entry => entry.Value.Offset).DefaultIfEmpty(-1).Max();

        // A bit of the last number is set if its slot was written after all higher slots.
        long? last = null;
        for (var slot = Slots - 1; slot >= 0; slot--)
        {
            if (entries.TryGetValue($"checkpoint/{link:N}/{slot}", out var entry) && entry.Offset > since)
            {
                (last, since) = ((last ?? 0) + (1L << slot), entry.Offset);
            }
        }

        return last + 1 ?? 0;
    }

    private static string KeyOf(string service) => $"takeover/{service}";
}
