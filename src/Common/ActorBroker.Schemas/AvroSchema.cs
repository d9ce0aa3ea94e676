using System.Text.Json;

namespace ActorBroker.Schemas;

internal sealed class AvroSchema : ParsedSchema
{
    private const string Subject = "Avro value";

    private AvroSchema(SchemaSource source, Avro.Schema root)
        : base(source) => Root = root;

    public override SchemaFormat Format => SchemaFormat.Avro;

    /// <summary>Read full names, logical types and defaults through <see cref="AvroSchemaLoader"/>.</summary>
    public Avro.Schema Root { get; }

    public static AvroSchema Parse(SchemaSource source) =>
        WorkBudget.Run("Avro schema", budget => new AvroSchema(source, new AvroSchemaLoader(source, budget).Load()));

    public override ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null) =>
        JsonSink.Complete(Subject, output => AvroDecoder.Decode(Root, payload.AsSegment(), output));

    public override byte[] Encode(JsonElement value, int[]? messageIndexes = null) =>
        WorkBudget.Run(Subject, budget => AvroEncoder.Encode(Root, new JsonDatum(value), budget));

    /// <summary>Shows unions without their wrappers, bytes in hexadecimal, and dates and decimals as text.</summary>
    public JsonPreview Preview(ReadOnlyMemory<byte> payload, int maxBytes) =>
        JsonSink.Preview(Subject, maxBytes, output => AvroDecoder.Decode(Root, payload.AsSegment(), output));
}
