using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Transforms;
using ActorBroker.Connectors.Debezium.Transforms;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Debezium.Outbox;

/// <summary>Builds an event from a change of an outbox table or collection. Not thread-safe.</summary>
internal sealed class OutboxRouting
{
    private readonly OutboxOptions options;
    private readonly ILogger logger;
    private readonly OutboxField[] additional;
    private readonly bool hasEnvelope;
    private readonly TopicResultCache<string> topics;

    /// <exception cref="PluginSettingsException">A setting is invalid.</exception>
    public OutboxRouting(OutboxOptions options, ILogger logger)
    {
        (this.options, this.logger) = (options, logger);
        additional = OutboxField.ParseAll(PlacementSetting, options.AdditionalFields);
        hasEnvelope = Array.Exists(additional, static field => field.Placement == OutboxPlacement.Envelope);
        var pattern = JavaRegex.FromSetting("route.topic.regex", options.RoutePattern);
        topics = new(route => pattern.IsMatch(route) ? pattern.ReplaceFirst(route, options.RouteReplacement) : route);
    }

    /// <summary>Gets what expands a JSON payload, or null to leave payloads as they are.</summary>
    public JsonPayloadExpander? Expander { get; init; }

    /// <summary>Gets the function that returns the inserted row of an envelope, or null if it has none.</summary>
    public Func<ConnectStruct, ConnectStruct?> ReadRow { get; init; } = static envelope => envelope["after"] as ConnectStruct;

    private string PlacementSetting => options.Prefix + ".fields.additional.placement";

    /// <summary>Returns null for a tombstone and for any change but an insert. Records without an envelope pass unchanged.</summary>
    /// <exception cref="ConnectDataException">The row does not fit the settings.</exception>
    public ConnectRecord? Apply(ConnectRecord record)
    {
        if (record.Value.Value is null)
        {
            return null;
        }

        if (ChangeEnvelope.Of(record) is not { } envelope)
        {
            return record;
        }

        switch (envelope["op"])
        {
            case "d" or "t":
                return null;
            case "u" when options.Updates == OutboxUpdateHandling.Fatal:
                throw new ConnectDataException(
                    $"A row of the outbox {record.Topic} was updated. Only insert rows, or set {options.Prefix}.op.invalid.behavior=warn.");
            case "u":
                logger.OutboxUpdateSkipped(options.Updates == OutboxUpdateHandling.Warn ? LogLevel.Warning : LogLevel.Error, record.Topic);
                return null;
            default:
                return Route(record, envelope, ReadRow(envelope) ?? throw new ConnectDataException("The change has no outbox row."));
        }
    }

    private static ConnectData Column(ConnectStruct row, string name, string setting) => row.Schema.IndexOf(name) is >= 0 and var index
        ? new(row.Schema.Fields[index].Schema, row[index])
        : throw new ConnectDataException($"The outbox has no column '{name}'. Set {setting} to one of: "
            + $"{string.Join(", ", row.Schema.Fields.Select(static field => field.Name))}.");

    private static int? Int32Column(ConnectStruct row, string name, string setting) => Column(row, name, setting).Value switch
    {
        null => null,
        int number => number,
        short number => number,
        long number when number == (int)number => (int)number,
        _ => throw new ConnectDataException($"The column '{name}' of {setting} must hold a 32-bit integer."),
    };

    private static bool IsBlank(object? payload) =>
        payload is null || (payload is string text && !text.AsSpan().ContainsAnyExceptInRange('\0', ' '));

    private ConnectRecord Route(ConnectRecord record, ConnectStruct envelope, ConnectStruct row)
    {
        var id = EventColumn(row, options.IdField, "id");
        var route = Column(row, options.RouteField, "route.by.field").Value is { } value
            ? JavaText.Of(value)
            : throw new ConnectDataException($"The column '{options.RouteField}' is null, so event {JavaText.Of(id.Value)} has no topic.");
        var payload = Expand(EventColumn(row, options.PayloadField, "payload"), id);
        List<ConnectHeader> headers = [.. record.Headers, new("id", id)];
        List<(string Name, ConnectData Data)> members = [(OutboxField.PayloadName, payload)];
        int? partition = null;
        foreach (var (column, placement, name) in additional)
        {
            switch (placement)
            {
                case var _ when !options.RequiresAdditionalFields && row.Schema.IndexOf(column) < 0:
                    break;
                case OutboxPlacement.Header:
                    headers.Add(new(name, Column(row, column, PlacementSetting)));
                    break;
                case OutboxPlacement.Envelope:
                    members.Add((name, Column(row, column, PlacementSetting)));
                    break;
                default:
                    partition = Int32Column(row, column, PlacementSetting);
                    break;
            }
        }

        SpanContextHeaders.Add(headers, row, options);
        return record with
        {
            Topic = topics.Get(route),

            // A sink's record keeps its partition, which identifies it together with its offset.
            Partition = record.Offset is null ? partition : record.Partition,
            Timestamp = ReadTimestamp(row) ?? (envelope.Schema.IndexOf("ts_ms") < 0 ? null : envelope["ts_ms"] as long?),
            Key = options.KeyField.Length == 0 ? default : EventColumn(row, options.KeyField, "key"),
            Value = options.TombstoneOnEmptyPayload && IsBlank(payload.Value) ? default : hasEnvelope ? Wrap(members, row, route) : payload,
            Headers = headers,
        };
    }

    private ConnectData EventColumn(ConnectStruct row, string name, string role) =>
        Column(row, name, row.Schema.IndexOf(name) < 0 ? $"{options.Prefix}.field.event.{role}" : "");

    private ConnectData Expand(ConnectData payload, ConnectData id)
    {
        if (Expander is null || IsBlank(payload.Value))
        {
            return payload;
        }

        try
        {
            return Expander.Expand(options.PayloadField, payload.Value as string ?? throw new FormatException("it is not text"));
        }
        catch (FormatException error)
        {
            logger.OutboxPayloadNotExpanded(JavaText.Of(id.Value), error.Message);
            return payload;
        }
    }

    /// <summary>The route goes into the schema's name: <c>shop.outbox.Value</c> becomes <c>shop.outbox.order.Value</c>.</summary>
    private ConnectData Wrap(List<(string Name, ConnectData Data)> members, ConnectStruct row, string route)
    {
        var schema = ConnectSchema.Struct(members.Select(static member => new ConnectField(member.Name, member.Data.Schema!))) with
        {
            Name = row.Schema.Name is { } name ? name.Insert(name.LastIndexOf('.') + 1, route + ".") : route,
            Version = options.VersionField is { Length: > 0 } version
                ? Int32Column(row, version, options.Prefix + ".field.event.schema.version")
                : null,
        };
        return new ConnectStruct(schema, [.. members.Select(static member => member.Data.Value)]);
    }

    private long? ReadTimestamp(ConnectStruct row)
    {
        if (options.TimestampField is not { Length: > 0 } name)
        {
            return null;
        }

        var (schema, value) = EventColumn(row, name, "timestamp");
        return (schema?.Name, value) switch
        {
            (_, null) => null,
            ("io.debezium.time.Timestamp", long time) => time,
            ("io.debezium.time.MicroTimestamp", long time) => time / 1_000,
            ("io.debezium.time.NanoTimestamp", long time) => time / 1_000_000,
            (_, ConnectInstant time) when schema?.LogicalType == ConnectLogicalType.Timestamp => time.Milliseconds,
            ("io.debezium.time.ZonedTimestamp" or "io.debezium.time.IsoTimestamp", string text)
                when DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) =>
                time.ToUnixTimeMilliseconds(),
            _ => throw new ConnectDataException(
                $"The column '{name}' ({schema}) does not hold a timestamp. Change or remove {options.Prefix}.field.event.timestamp."),
        };
    }
}
