using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages.Reading;

namespace ActorBroker.WebConsole.Messages;

/// <summary>The JSON of the endpoints for records.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(MessagePage))]
[JsonSerializable(typeof(Message))]
[JsonSerializable(typeof(DroppedRecords))]
[JsonSerializable(typeof(NewMessage))]
[JsonSerializable(typeof(StoredMessage))]
[JsonSerializable(typeof(FilterText))]
[JsonSerializable(typeof(FilterCheck))]
[JsonSerializable(typeof(Problem))]
internal sealed partial class MessageJson : JsonSerializerContext;

/// <summary>A record to write.</summary>
/// <param name="Partition">Null lets the key decide, or chance.</param>
/// <param name="Key">Null for none; it is not the same as an empty one.</param>
/// <param name="Encoding">Of key and value: <c>text</c>, <c>hex</c> or <c>base64</c>. Headers are text.</param>
public sealed record NewMessage(int? Partition = null, string? Key = null, string? Value = null, string Encoding = "text",
    IReadOnlyList<NewHeader>? Headers = null)
{
    /// <summary>Gets the subject whose schema encodes the key. The key is then JSON, regardless of the encoding.</summary>
    public string? KeySubject { get; init; }

    /// <summary>Gets the version of <see cref="KeySubject"/>; the latest by default.</summary>
    public int? KeyVersion { get; init; }

    /// <summary>Gets the name of the key's Protobuf message; the first message by default.</summary>
    public string? KeyMessageType { get; init; }

    /// <summary>Gets the subject whose schema encodes the value. The value is then JSON, regardless of the encoding.</summary>
    public string? ValueSubject { get; init; }

    /// <summary>Gets the version of <see cref="ValueSubject"/>; the latest by default.</summary>
    public int? ValueVersion { get; init; }

    /// <summary>Gets the name of the value's Protobuf message; the first message by default.</summary>
    public string? ValueMessageType { get; init; }
}

public sealed record NewHeader(string Key, string? Value);

/// <summary>Where a record was stored.</summary>
public sealed record StoredMessage(int Partition, long Offset, long TimestampMs);

public sealed record FilterText(string? Filter);

/// <param name="Problem">Null when the filter can be used.</param>
/// <param name="Position">Where the problem is, in characters from 0.</param>
public sealed record FilterCheck(string? Problem, int? Position);
