using System.Collections.Concurrent;
using ActorBroker.Client.Serdes;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;
using ActorBroker.Schemas;

namespace ActorBroker.Services;

/// <summary>Validates the keys or the values of one batch. A frame is a schema's id or GUID with its message indexes.</summary>
/// <param name="recordNames">The record names of frames that the node has seen, so that network threads need not parse.</param>
internal sealed class RegistryFieldValidator(
    ISchemaRegistry registry, ConcurrentDictionary<string, string> recordNames, string topic, SchemaValidation rules, bool isKey,
    bool mayParse) : IFieldValidator
{
    private const int MaxAcceptedFrames = 16;
    private const int MaxRecordNames = 10_000;
    private const int MaxRecordNameLength = 1_024;
    private const int MaxIndexBytes = 5 * (WorkBudget.MaxDepth + 1);

    private readonly List<AcceptedFrame> accepted = [];

    private string Field => new TopicField(topic, isKey).Name;

    public FieldRejection? Validate(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header)
    {
        var framed = header.IsEmpty ? field : header;
        foreach (var frame in accepted)
        {
            if (framed.StartsWith(frame.Bytes))
            {
                return frame.Schema is null ? null : Decode(frame, header.IsEmpty ? field[frame.Bytes.Length..] : field);
            }
        }

        return Accept(framed, isHeader: !header.IsEmpty) ?? Validate(field, header);
    }

    private FieldRejection? Decode(AcceptedFrame frame, ReadOnlySpan<byte> payload) =>
        frame.Schema!.Validate(frame.Schema.ToPayload(payload.ToArray()), frame.Indexes) is { } problem
            ? new($"The {Field} does not match the schema with {SchemaPointer.Read(frame.Bytes)}: {problem}.")
            : null;

    /// <summary>Adds the frame to the accepted frames, or returns why it is invalid.</summary>
    private FieldRejection? Accept(ReadOnlySpan<byte> framed, bool isHeader)
    {
        if (SchemaPointer.Read(framed) is not { } pointer)
        {
            return new(isHeader
                ? $"The header {RecordFrame.HeaderName(isKey)} has no valid schema id or GUID."
                : $"The {Field} has no schema id. Topic {topic} requires a schema registry serializer.");
        }

        try
        {
            return Accept(framed, pointer);
        }
        catch (FormatException error)
        {
            return new($"The {Field} cannot be checked against the schema with {pointer}: {error.Message}.");
        }
    }

    private FieldRejection? Accept(ReadOnlySpan<byte> framed, SchemaPointer pointer)
    {
        var (field, strategy) = (new TopicField(topic, isKey), (SubjectNameStrategy)(isKey ? rules.Key : rules.Value)!);
        var subject = strategy == SubjectNameStrategy.Topic ? rules.SubjectPrefix + field.Subject : null;
        if (registry.FindLoaded(subject ?? rules.SubjectPrefix, pointer, inContext: subject is null) is not { } schema)
        {
            return NotRegistered(pointer, subject);
        }

        var (length, indexes) = (pointer.Length, (int[]?)null);
        if (schema.Format == SchemaFormat.Protobuf && (subject is null || rules.DecodesPayload))
        {
            var end = Math.Min(framed.Length, length + MaxIndexBytes);
            (var rest, indexes) = new RecordFrame(framed[..end].ToArray()).Open(schema.Format);
            length = end - rest.Length;
        }

        if (subject is null)
        {
            var name = RecordNameOf(schema, framed[..length], indexes);
            subject = name is null ? null : rules.SubjectPrefix + field.SubjectOf(strategy, name);
            if (subject is null || registry.FindLoaded(subject, pointer) is null)
            {
                return NotRegistered(pointer, subject);
            }
        }

        if (accepted.Count == MaxAcceptedFrames)
        {
            accepted.RemoveAt(MaxAcceptedFrames - 1);
        }

        accepted.Add(new(framed[..length].ToArray(), indexes, rules.DecodesPayload ? schema.Parse() : null));
        return null;
    }

    private string? RecordNameOf(RegistrySchema schema, ReadOnlySpan<byte> frame, int[]? indexes)
    {
        var key = rules.SubjectPrefix + Convert.ToHexString(frame);
        if (!mayParse)
        {
            return recordNames.GetValueOrDefault(key);
        }

        if (schema.Parse().RecordName(indexes) is not { Length: > 0 and <= MaxRecordNameLength } name)
        {
            throw new FormatException(
                "the topic's subject name strategy needs an Avro record, a Protobuf message or a JSON Schema title, "
                + $"with a name of up to {MaxRecordNameLength} characters");
        }

        if (recordNames.Count >= MaxRecordNames)
        {
            recordNames.Clear();
        }

        return recordNames[key] = name;
    }

    private FieldRejection NotRegistered(SchemaPointer pointer, string? subject) => new(
        $"The {Field}'s schema {pointer} is not registered{(subject is null ? "" : $" under subject {subject}")}. "
        + "Register it, or check the serializer's registry URL and subject name strategy.",
        IsUnknownSchema: true);

    /// <param name="Schema">Null unless payloads are decoded.</param>
    private sealed record AcceptedFrame(byte[] Bytes, int[]? Indexes, ParsedSchema? Schema);
}
