using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>
/// The headers and input records of the results that wait in a store. They are only in memory, because Kafka Streams'
/// store formats have no place for them.
/// </summary>
internal sealed class HeldOrigins
{
    private const long MaxBytes = 16 << 20;
    private const int EntryOverheadBytes = 256;

    private readonly Dictionary<byte[], (ConsumeResult? Input, RecordHeader[] Headers, long Bytes)> entries = new(SuppressBuffer.SameBytes);
    private readonly ProcessorHost host;
    private readonly string storeName;
    private long bytes;

    private HeldOrigins(ProcessorHost host, string storeName) => (this.host, this.storeName) = (host, storeName);

    public bool IsEmpty => entries.Count == 0;

    public static HeldOrigins Of(ProcessorHost host, string storeName) => host.Share(storeName, () => new HeldOrigins(host, storeName));

    /// <summary>Returns whether <see cref="Hold"/> can have an effect, so that callers need not build a key otherwise.</summary>
    public bool Concerns(RecordHeader[] headers) => headers.Length > 0 || host.HasDeadLetters || !IsEmpty;

    /// <summary>Replaces a key's entry with the given headers and the current input record.</summary>
    public void Hold(byte[] key, RecordHeader[] headers)
    {
        Take(key);
        var input = host.HasDeadLetters ? host.CurrentRecord : null;
        if (input is null && headers is [])
        {
            return;
        }

        var size = EntryOverheadBytes + key.Length + SizeOf(headers) + (input is null ? 0 : SizeOf(input.Headers) + input.PayloadBytes());
        if (bytes + size > MaxBytes)
        {
            host.Warn(storeName, "The headers and input records of its waiting results exceed 16 MiB, so further ones are not retained.");
            return;
        }

        entries.Add(key, (input?.Detach(), DeferredRecord.Copy(headers), size));
        bytes += size;
    }

    /// <summary>Removes a key's entry. Returns nulls if it has none.</summary>
    public (ConsumeResult? Input, RecordHeader[]? Headers) Take(byte[] key)
    {
        if (IsEmpty || !entries.Remove(key, out var entry))
        {
            return default;
        }

        bytes -= entry.Bytes;
        return (entry.Input, entry.Headers);
    }

    private static long SizeOf(IReadOnlyList<RecordHeader> headers) =>
        headers.Sum(static header => header.Key.Length + (header.Value?.Length ?? 0L));
}
