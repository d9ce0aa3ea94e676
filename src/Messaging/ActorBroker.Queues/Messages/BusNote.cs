using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Queues.Messages;

/// <summary>What a record of a Service Bus entity stands for. The names are stored.</summary>
internal enum BusState : byte
{
    Active,
    Deferred,
    Scheduled,

    /// <summary>A message of a committed transaction, on its way to another entity.</summary>
    Outgoing,

    /// <summary>The state of a session, as the body.</summary>
    SessionState,

    /// <summary>Nothing: the record only removes an earlier one, or uses up a sequence number.</summary>
    Finished,
}

/// <summary>The parts of a Service Bus entity that have their own receivers. The names are stored.</summary>
internal enum Subqueue : byte
{
    Main,
    DeadLetters,

    /// <summary>The dead letters that could not be forwarded, and the messages of transactions whose destination is gone.</summary>
    TransferDeadLetters,
}

/// <summary>Marks a record that is not simply a new message. See docs/formats/service-bus.md.</summary>
internal sealed record BusNote(BusState State = BusState.Active, Subqueue Part = Subqueue.Main)
{
    /// <summary>Gets the sequence number, by which the record replaces an earlier one; null for the offset plus one.</summary>
    public long? Sequence { get; init; }

    /// <summary>Gets the time of the original record; null for this record's.</summary>
    public long? EnqueuedMs { get; init; }

    public int DeliveryCount { get; init; }

    /// <summary>Gets the name of the entity to which an outgoing message goes.</summary>
    public string? Target { get; init; }

    /// <summary>Gets the sequence number that an outgoing scheduled message has at its target.</summary>
    public long? TargetSequence { get; init; }

    /// <summary>Gets the proof that the entity has written the note, and not a Kafka producer.</summary>
    public byte[]? Signature { get; init; }

    /// <summary>Gets whether the body is in a header, so that Kafka's consumers see a record without a value.</summary>
    [JsonIgnore]
    public bool HidesBody => State != BusState.Active || Part != Subqueue.Main;

    public static BusNote? TryParse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, BusNoteJson.Default.BusNote);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, BusNoteJson.Default.BusNote);
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault, UseStringEnumConverter = true)]
[JsonSerializable(typeof(BusNote))]
internal sealed partial class BusNoteJson : JsonSerializerContext;
