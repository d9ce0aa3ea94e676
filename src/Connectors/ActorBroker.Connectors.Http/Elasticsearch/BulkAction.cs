using System.Buffers;
using System.Text.Json;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Http.Elasticsearch;

/// <summary>Identifies a document. If the id is null, the server generates one.</summary>
internal readonly record struct DocumentAddress(string Index, string? Id);

/// <summary>One item of a bulk request.</summary>
/// <param name="Operation"><c>index</c>, <c>create</c>, <c>update</c> or <c>delete</c>.</param>
internal sealed record BulkAction(SinkRecord Source, string Operation, DocumentAddress Address, byte[]? Document)
{
    private const int MetadataBytes = 100;

    public long? Version { get; init; }

    /// <summary>Whether the version comes from a header, so that a conflict means that the record is obsolete.</summary>
    public bool HasExplicitVersion { get; init; }

    /// <summary>The approximate size in a request, in bytes.</summary>
    public int Size => MetadataBytes + Address.Index.Length + (Address.Id?.Length ?? 0) + (Document?.Length ?? 0);

    public static ReadOnlyMemory<byte> Serialize(List<BulkAction> actions)
    {
        var body = new ArrayBufferWriter<byte>(actions.Sum(static action => action.Size));
        using var json = new Utf8JsonWriter(body);
        foreach (var action in actions)
        {
            action.WriteMetadata(json);
            json.Flush();
            json.Reset();
            body.Write("\n"u8);
            if (action.Document is { } document)
            {
                body.Write(action.Operation == "update" ? """{"doc_as_upsert":true,"doc":"""u8 : []);
                body.Write(document);
                body.Write(action.Operation == "update" ? "}\n"u8 : "\n"u8);
            }
        }

        return body.WrittenMemory;
    }

    private void WriteMetadata(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteStartObject(Operation);
        json.WriteString("_index", Address.Index);
        if (Address.Id is { } id)
        {
            json.WriteString("_id", id);
        }

        if (Version is { } version)
        {
            // A recreated topic can have a new value at the same offset.
            json.WriteString("version_type", HasExplicitVersion ? "external" : "external_gte");
            json.WriteNumber("version", version);
        }

        json.WriteEndObject();
        json.WriteEndObject();
    }
}
