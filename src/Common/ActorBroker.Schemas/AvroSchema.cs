using System.Text.Json;

namespace ActorBroker.Schemas;

internal sealed class AvroSchema : ParsedSchema
{
    private const string Subject = "Avro value";
    private const string SchemaSubject = "Avro schema";

    private readonly List<AvroType> referenced;
    private readonly List<AvroType> declared;
    private readonly string? toleratedError;

    private AvroSchema(SchemaSource source, WorkBudget budget)
        : base(source)
    {
        var loader = new AvroSchemaLoader(source, budget);
        Root = loader.Load();
        (referenced, declared, toleratedError) = (loader.Referenced, loader.Declared, loader.ToleratedError);
    }

    public override SchemaFormat Format => SchemaFormat.Avro;

    public AvroType Root { get; }

    public static AvroSchema Parse(SchemaSource source) => WorkBudget.Run(SchemaSubject, budget => new AvroSchema(source, budget));

    public override string Canonicalize(bool normalize) =>
        WorkBudget.Run(SchemaSubject, budget => new AvroSchemaPrinter(referenced, normalize, budget).Print(Root));

    public override string? Render(string format) => format.Equals("resolved", StringComparison.OrdinalIgnoreCase)
        ? WorkBudget.Run(SchemaSubject, budget => new AvroSchemaPrinter([], normalize: false, budget).Print(Root))
        : null;

    public override void ValidateStrictly() => ValidateStrictly(checksNamespaces: true);

    /// <param name="checksNamespaces">Java's parser checks namespaces, but its schema builder does not.</param>
    public void ValidateStrictly(bool checksNamespaces) => WorkBudget.Run(SchemaSubject, budget =>
    {
        declared.ForEach(new AvroSchemaValidator(budget, checksNamespaces).Validate);
        return toleratedError is null ? this : throw new FormatException(toleratedError);
    });

    public override IReadOnlyList<SchemaViolation> CheckCanRead(ParsedSchema writer, bool lenient) => writer is AvroSchema other
        ? WorkBudget.Run(SchemaSubject, budget => new AvroCompatibility(budget).Compare(Root, other.Root).Flatten("", budget))
        : FormatChanged(writer);

    public override ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null) =>
        JsonSink.Complete(Subject, output => AvroDecoder.Decode(Root, payload.AsSegment(), output));

    public override byte[] Encode(JsonElement value, int[]? messageIndexes = null, bool isPreview = false) =>
        WorkBudget.Run(Subject, budget => AvroEncoder.Encode(Root, new(value) { IsPreview = isPreview }, budget));

    /// <summary>Shows unions without their wrappers, bytes in hexadecimal, and dates and decimals as text.</summary>
    /// <param name="roundTrips">Whether a union keeps its wrapper if the value alone would select another branch.</param>
    public JsonPreview Preview(ReadOnlyMemory<byte> payload, int maxBytes, bool roundTrips = false) =>
        JsonSink.Preview(Subject, maxBytes, output => AvroDecoder.Decode(Root, payload.AsSegment(), output, roundTrips));
}
