using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Debezium.Transforms;

/// <summary>Replaces Debezium's envelope with the row. Records without an envelope pass unchanged.</summary>
[Plugin("io.debezium.transforms.ExtractNewRecordState")]
internal class ExtractNewRecordState : Transform<UnwrapOptions>
{
    private readonly ConnectSchemaCache<RowLayout> layouts;
    private EnvelopeField[] fields = [];
    private EnvelopeField[] headers = [];
    private string mode = "";
    private bool rewrites;
    private bool keepsTombstones;
    private (object? Key, string Topic, IReadOnlyList<ConnectHeader> Headers)? lastDelete;

    public ExtractNewRecordState() => layouts = new(Plan);

    /// <summary>Gets what becomes of a delete if no setting specifies it.</summary>
    protected virtual string DefaultMode => "tombstone";

    public override ConnectRecord? Apply(ConnectRecord record)
    {
        var delete = lastDelete;
        lastDelete = null;
        if (record.Value.Value is null)
        {
            // A tombstone has no envelope, so it takes the topic and the headers of the delete that it follows.
            var (_, topic, inherited) = delete is { } previous && record.Offset is null && ReferenceEquals(previous.Key, record.Key.Value)
                ? previous
                : (null, record.Topic, record.Headers);
            var operation = headers.Where(static header => header.Field == "op")
                .Select(static header => new ConnectHeader(header.Name, "d"));
            return keepsTombstones ? record with { Topic = topic, Headers = [.. inherited, .. operation] } : null;
        }

        return ChangeEnvelope.Of(record) is { } envelope ? DropFields(Unwrap(record, envelope)) : record;
    }

    protected override void Configure()
    {
        (fields, headers, mode) = (Options.ParseFields(), Options.ParseHeaders(), Options.DeleteMode(DefaultMode));
        rewrites = mode.StartsWith("rewrite", StringComparison.Ordinal);
        keepsTombstones = Options.KeepsTombstones;
    }

    private ConnectRecord? Unwrap(ConnectRecord record, ConnectStruct envelope)
    {
        var isDelete = envelope["after"] is null;
        if (envelope[isDelete ? "before" : "after"] is not ConnectStruct row)
        {
            // A truncation has no row.
            return null;
        }

        var layout = layouts.Get(envelope.Schema);
        var topic = Options.RouteField.Length > 0 && row[Options.RouteField] is { } route ? JavaText.Of(route) : "";
        var unwrapped = record with
        {
            Topic = topic.Length > 0 ? topic : record.Topic,
            Headers = headers.Length == 0 ? record.Headers : [.. record.Headers, .. AddedHeaders(envelope, layout)],
            Value = !isDelete || rewrites
                ? Flatten(envelope, row, layout, isDelete)
                : new ConnectData(mode == "delete-to-tombstone" ? null : row.Schema, null),
        };
        lastDelete = isDelete ? (record.Key.Value, unwrapped.Topic, unwrapped.Headers) : null;
        return isDelete && mode == "drop" ? null : unwrapped;
    }

    private ConnectRecord? DropFields(ConnectRecord? record)
    {
        if (record is null || Options.DroppedFieldsHeader.Length == 0)
        {
            return record;
        }

        return record.Headers.FirstOrDefault(header => header.Name == Options.DroppedFieldsHeader).Data.Value switch
        {
            null or IReadOnlyList<object?> { Count: 0 } => record,
            IReadOnlyList<object?> names => record with
            {
                Key = Options.DropsKeyFields ? Without(record.Key, names) : record.Key,
                Value = Without(record.Value, names),
            },
            _ => throw new ConnectDataException($"The header {Options.DroppedFieldsHeader} is not a list of field names."),
        };
    }

    private ConnectData Without(ConnectData data, IReadOnlyList<object?> names)
    {
        if (data is not ({ } schema, ConnectStruct row))
        {
            return data;
        }

        var kept = schema.Fields.Where(field => !names.Contains(field.Name) || (Options.KeepsRequiredFields && !field.Schema.IsOptional));
        var reduced = ConnectSchema.Struct(kept) with
        {
            Name = schema.Name, Version = schema.Version, Doc = schema.Doc, Parameters = schema.Parameters,
        };
        return new ConnectStruct(reduced, [.. reduced.Fields.Select(field => row.GetWithoutDefault(field.Name))]);
    }

    private static IEnumerable<ConnectHeader> AddedHeaders(ConnectStruct envelope, RowLayout layout) =>
        layout.Headers.Select(header => new ConnectHeader(header.Entry.Name, new(header.Schema, header.ValueIn(envelope))));

    private ConnectStruct Flatten(ConnectStruct envelope, ConnectStruct row, RowLayout layout, bool isDelete)
    {
        var values = new object?[layout.Value.Fields.Length];
        var usesDefaults = rewrites && Options.ReplaceNullWithDefault == true;
        var index = 0;
        for (; index < row.Values.Length; index++)
        {
            values[index] = usesDefaults ? row[index] : row.Values[index];
        }

        if (rewrites)
        {
            values[index++] = isDelete ? "true" : "false";
        }

        foreach (var field in layout.Fields)
        {
            values[index++] = field.ValueIn(envelope);
        }

        return new(layout.Value, values);
    }

    private RowLayout Plan(ConnectSchema envelope)
    {
        var row = envelope.Fields[envelope.IndexOf("after")].Schema;
        ConnectField[] deleted = rewrites ? [new("__deleted", ConnectSchema.String.Optional())] : [];
        var added = Bind(fields);
        var value = ConnectSchema.Struct(
            [.. row.Fields, .. deleted, .. added.Select(static field => new ConnectField(field.Entry.Name, field.Schema))]);
        return new(value with { Name = row.Name, Version = row.Version, Doc = row.Doc, Parameters = row.Parameters }, added, Bind(headers));

        BoundEnvelopeField[] Bind(EnvelopeField[] entries) =>
            [.. entries.Select(entry => entry.Bind(envelope)).OfType<BoundEnvelopeField>()];
    }

    private sealed record RowLayout(ConnectSchema Value, BoundEnvelopeField[] Fields, BoundEnvelopeField[] Headers);
}

/// <summary>The transform's name until Debezium 1.0, when it dropped deletes by default.</summary>
[Plugin("io.debezium.transforms.UnwrapFromEnvelope")]
internal sealed class UnwrapFromEnvelope : ExtractNewRecordState
{
    protected override string DefaultMode => "drop";
}
