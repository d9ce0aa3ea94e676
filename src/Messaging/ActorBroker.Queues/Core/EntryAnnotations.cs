using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Core;

/// <summary>The headers that consumers have added to a queue's unfinished messages with AMQP 1.0's modified outcome.</summary>
/// <remarks>A record cannot change, so they are stored in the checkpoint, and applied whenever the message is read.</remarks>
internal sealed class EntryAnnotations(IEnumerable<KeyValuePair<long, byte[]>> stored)
{
    /// <summary>The services.version from which annotations are stored.</summary>
    public const int MinVersion = 2;

    /// <summary>The maximum encoded size of a queue's annotations. Every write of its progress includes all of them.</summary>
    public const int MaxBytes = 128 * 1024;

    private readonly Dictionary<long, byte[]> encoded = new(stored);
    private long? totalBytes;

    /// <summary>Gets the number of times that annotations were left out because of <see cref="MaxBytes"/>.</summary>
    public long Overflows { get; private set; }

    /// <summary>Adds annotations to a message, replacing earlier ones with the same names.</summary>
    public void Add(long offset, FieldTable annotations)
    {
        var earlier = encoded.GetValueOrDefault(offset);
        var merged = JsonSerializer.SerializeToUtf8Bytes(Decode(earlier).With(annotations), AnnotationJson.Default.FieldTable);
        var total = (totalBytes ??= encoded.Values.Sum(static one => (long)one.Length)) + merged.Length - (earlier?.Length ?? 0);
        if (total > MaxBytes)
        {
            Overflows++;
            return;
        }

        encoded[offset] = merged;
        totalBytes = total;
    }

    public void Remove(long offset)
    {
        if (encoded.Count > 0 && encoded.Remove(offset, out var removed))
        {
            totalBytes -= removed.Length;
        }
    }

    /// <summary>Returns a message with its annotations as headers.</summary>
    public QueueMessage Apply(long offset, QueueMessage message)
    {
        if (encoded.Count == 0 || !encoded.TryGetValue(offset, out var bytes))
        {
            return message;
        }

        var headers = (message.Properties.Headers ?? FieldTable.Empty).With(Decode(bytes));
        return message with { Properties = message.Properties with { Headers = headers } };
    }

    /// <summary>Returns what to store. A purge can have finished the messages below the start without loading them.</summary>
    public KeyValuePair<long, byte[]>[] BeginWrite(long startOffset)
    {
        if (encoded.Count == 0)
        {
            return [];
        }

        encoded.Keys.Where(offset => offset < startOffset).ToList().ForEach(Remove);
        return [.. encoded];
    }

    private static FieldTable Decode(byte[]? bytes) =>
        bytes is null ? FieldTable.Empty : JsonSerializer.Deserialize(bytes, AnnotationJson.Default.FieldTable)!;
}

[JsonSerializable(typeof(FieldTable))]
internal sealed partial class AnnotationJson : JsonSerializerContext;
