using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>The JSON_SR format.</summary>
internal sealed class SqlJsonSchemaCodec(JsonValueSchema json) : SqlSchemaCodec
{
    private static readonly JsonSchemaConverterOptions Options =
        new() { DecimalFormat = "NUMERIC", OptionalForNonRequired = true, IgnoreDefaultForNullables = true };

    private readonly JsonSchemaPayloads payloads = new(Options);

    public override ConnectSchema Schema => field ??= WorkBudget.Run(
        "JSON Schema", budget => new JsonSchemaToConnect(new(json.Source, budget), Options, payloads, budget).MapRoot(null))
        ?? ConnectSchema.String with { Name = JsonSchemaPayloads.UntypedName };

    /// <summary>Gets whether the schema has no unions, Base64 decimals or maps as arrays, so that payloads are plain JSON.</summary>
    public bool IsPlain => IsPlainSchema(Schema);

    public static JsonValueSchema DeriveSchema(SqlRecordPart part)
    {
        var schema = SqlConnectTypes.ToSchema(TypeOf(part), part.Format.SchemaFullName, part.Format.Kind) with { IsOptional = false };

        // Adding a column is a compatible change only if the earlier schema allowed no other properties.
        var closed = new JsonSchemaConverterOptions { DecimalFormat = Options.DecimalFormat, AllowsAdditionalProperties = false };
        return JsonValueSchema.Parse(new(new ConnectToJsonSchema(closed, new(closed)).Convert(schema).ToJsonString()));
    }

    public override Func<ReadOnlyMemory<byte>, object?> CreateDecoder(bool[]? wanted) => payload =>
    {
        try
        {
            var repaired = SqlSurrogates.RepairJson(payload.Span);
            using var document = JsonDocument.Parse(repaired == payload.Span ? payload : repaired.ToArray());
            return WorkBudget.Run("JSON value", budget => payloads.Read(Schema, document.RootElement, budget));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException("The record is not valid JSON.");
        }
    };

    public override Func<object, ReadOnlySpan<byte>> CreateEncoder() => value =>
    {
        var payload = payloads.Write(Schema, value).ToArray();
        if (json.Validate(payload) is null)
        {
            return payload;
        }

        // A property that is not required may be absent even if it may not be null.
        payload = JsonSerializer.SerializeToUtf8Bytes(WithoutNulls(JsonNode.Parse(payload)));
        return json.Validate(payload) is { } violation ? throw new FormatException(violation) : payload;
    };

    private static JsonNode? WithoutNulls(JsonNode? node) => node switch
    {
        JsonObject members => new JsonObject(
            from member in members where member.Value is not null select KeyValuePair.Create(member.Key, WithoutNulls(member.Value))),
        JsonArray items => new JsonArray([.. items.Select(WithoutNulls)]),
        _ => node?.DeepClone(),
    };

    private static bool IsPlainSchema(ConnectSchema? schema) => schema is null
        || (schema is { Name: not JsonSchemaPayloads.UnionName, LogicalType: not ConnectLogicalType.Decimal }
            && JsonSchemaPayloads.IsObjectMap(schema)
            && IsPlainSchema(schema.ValueSchema)
            && schema.Fields.All(static member => IsPlainSchema(member.Schema)));
}
