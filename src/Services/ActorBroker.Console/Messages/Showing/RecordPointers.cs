using ActorBroker.Records;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Finds the id or GUID with which a record identifies a schema.</summary>
internal static class RecordPointers
{
    public const string KeyHeader = "__key_schema_id";
    public const string ValueHeader = "__value_schema_id";

    /// <summary>Reads the pointer. As in Confluent's deserializers, the header takes precedence.</summary>
    public static SchemaPointer? Read(ReadOnlyMemory<byte>? payload, ReadOnlyMemory<byte>? header) =>
        payload is not { } bytes ? null
        : header is { } value ? SchemaPointer.Read(value.Span)
        : ConfluentFraming.ReadId(bytes.Span) is > 0 and var id ? new(id, null)
        : null;

    public static ReadOnlyMemory<byte>? LastHeader(IReadOnlyList<RecordHeader> headers, string name)
    {
        for (var i = headers.Count - 1; i >= 0; i--)
        {
            if (headers[i].Key == name)
            {
                return headers[i].Value is { IsEmpty: false } ? headers[i].Value : default;
            }
        }

        return null;
    }
}
