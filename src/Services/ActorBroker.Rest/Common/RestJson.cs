using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace ActorBroker.Rest.Common;

internal sealed record RestError(int ErrorCode, string Message);

internal sealed record V3Header(string Name, string? Value = null);

internal sealed record V3Data(
    string? Type = null, JsonElement? Data = null, string? Schema = null, int? SchemaId = null, int? SchemaVersion = null,
    string? Subject = null, string? SubjectNameStrategy = null, string? MessageType = null)
{
    public bool SelectsSchema() =>
        this is not { Schema: null, SchemaId: null, SchemaVersion: null, Subject: null, SubjectNameStrategy: null, MessageType: null };
}

internal sealed record V3Record(
    int? PartitionId = null, V3Header[]? Headers = null, V3Data? Key = null, V3Data? Value = null,
    [property: JsonConverter(typeof(ScalarTextConverter))] string? Timestamp = null, string? Id = null);

internal sealed record V3Batch(V3Record[]? Entries = null);

internal sealed record V3DataReport(string Type, int Size, string? Subject = null, int? SchemaId = null, int? SchemaVersion = null);

internal sealed record V3Report(
    string? Id = null, int? ErrorCode = null, string? Message = null, string? ClusterId = null, string? TopicName = null,
    int? PartitionId = null, long? Offset = null, DateTime? Timestamp = null, V3DataReport? Key = null, V3DataReport? Value = null);

internal sealed record V3BatchReport(V3Report[] Successes, V3Report[] Failures);

internal sealed record CreatedInstance(string InstanceId, string BaseUri);

internal sealed record V2Subscription(string[]? Topics = null, string? TopicPattern = null);

internal sealed record V2Partition(string Topic, int Partition);

internal sealed record V2Partitions(V2Partition[] Partitions);

internal sealed record V2Offset(string Topic, int Partition, long Offset, string? Metadata = null);

internal sealed record V2Offsets(V2Offset[]? Offsets = null);

internal sealed record V2Timestamp(
    string Topic, int Partition, [property: JsonConverter(typeof(ScalarTextConverter))] string Timestamp, string? Metadata = null);

internal sealed record V2Positions(V2Offset[]? Offsets = null, V2Timestamp[]? Timestamps = null);

internal sealed record ReceiptList(string[] Receipts);

internal sealed record ReceiptFailure(string Receipt, int ErrorCode, string Message);

internal sealed record ReceiptResults(int Succeeded, ReceiptFailure[] Failures);

/// <summary>Reads a string or an integer as text.</summary>
internal sealed class ScalarTextConverter : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.Number ? reader.GetInt64().ToString(CultureInfo.InvariantCulture) : reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(value);
}

/// <summary>The JSON contracts. Unknown fields are errors, and callers check the depth against http.max-json-depth.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, NumberHandling = JsonNumberHandling.AllowReadingFromString,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true, MaxDepth = 1000)]
[JsonSerializable(typeof(RestError))]
[JsonSerializable(typeof(V3Batch))]
[JsonSerializable(typeof(V3BatchReport))]
[JsonSerializable(typeof(CreatedInstance))]
[JsonSerializable(typeof(V2Subscription))]
[JsonSerializable(typeof(V2Partitions))]
[JsonSerializable(typeof(V2Offsets))]
[JsonSerializable(typeof(V2Positions))]
[JsonSerializable(typeof(ReceiptList))]
[JsonSerializable(typeof(ReceiptResults))]
[JsonSerializable(typeof(JsonNode))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>), TypeInfoPropertyName = "Properties")]
internal sealed partial class RestJson : JsonSerializerContext;
