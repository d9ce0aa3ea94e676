using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.ObjectStorage;
using ActorBroker.Records;

namespace ActorBroker.Tiering.Format;

/// <summary>What a restore needs to know about a topic besides its segments.</summary>
/// <param name="Configs">The topic's own settings, and the retention that it inherits from the broker.</param>
internal sealed record TopicManifest(
    string Name, string ClusterId, int Partitions, int ReplicationFactor, IReadOnlyDictionary<string, string> Configs);

/// <summary>The range of a partition's remote records.</summary>
/// <param name="LogStartOffset">Keeps a restore from bringing back deleted records.</param>
/// <param name="EndOffset">The offset after the last finished copy, or zero. It lets a restore notice that the copy is lost.</param>
internal sealed record OffsetsDocument(long LogStartOffset, long EndOffset);

/// <summary>Spares later leaders the search for lost transaction markers.</summary>
/// <param name="EndOffset">The transactions that start below this offset have a marker in the log.</param>
internal sealed record MarkersDocument(long EndOffset);

/// <summary>Wraps a JSON document with the CRC-32C of its text.</summary>
internal sealed record DocumentEnvelope(int Version, uint Crc, JsonElement Content)
{
    private const int CurrentVersion = 1;

    public static byte[] Encode<T>(T value, JsonTypeInfo<T> type)
    {
        var content = JsonSerializer.SerializeToElement(value, type);
        return JsonSerializer.SerializeToUtf8Bytes(new(CurrentVersion, CrcOf(content), content), ArchiveJson.Default.DocumentEnvelope);
    }

    public static T Decode<T>(string key, byte[] bytes, JsonTypeInfo<T> type)
    {
        try
        {
            var envelope = JsonSerializer.Deserialize(bytes, ArchiveJson.Default.DocumentEnvelope);
            if (envelope is { Version: not CurrentVersion })
            {
                throw new ObjectStoreException($"The object {key} has the unknown format version {envelope.Version}. Upgrade this node.");
            }

            return envelope is not null && envelope.Crc == CrcOf(envelope.Content) && envelope.Content.Deserialize(type) is { } value
                ? value
                : throw new CorruptObjectException(key, "its checksum does not match");
        }
        catch (JsonException)
        {
            throw new CorruptObjectException(key, "it is not the expected JSON document");
        }
    }

    private static uint CrcOf(JsonElement content) => Crc32C.Compute(JsonMarshal.GetRawUtf8Value(content));
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DocumentEnvelope))]
[JsonSerializable(typeof(TopicManifest))]
[JsonSerializable(typeof(OffsetsDocument))]
[JsonSerializable(typeof(MarkersDocument))]
internal sealed partial class ArchiveJson : JsonSerializerContext;
