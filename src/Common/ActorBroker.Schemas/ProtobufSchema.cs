using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas;

/// <summary>A .proto file with its imports, each given as text or as a base64 <c>FileDescriptorProto</c>.</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    private const string Subject = "Protobuf message";
    private const string SchemaSubject = "Protobuf schema";

    private readonly ProtobufSymbols symbols;

    private ProtobufSchema(SchemaSource source, WorkBudget budget)
        : base(source) => (File, Messages, symbols) = new ProtobufLinker(source, budget).Link();

    public override SchemaFormat Format => SchemaFormat.Protobuf;

    public ProtoFile File { get; }

    /// <summary>The main file, with type names as they are written.</summary>
    public FileDescriptorProto Descriptor => File.Descriptor;

    /// <summary>Whether the schema was given as a base64 descriptor, which does not preserve how its source was written.</summary>
    public bool IsDescriptor => File.WrittenOptions is null;

    public IReadOnlyList<ProtobufType> Messages { get; }

    public static ProtobufSchema Parse(SchemaSource source) =>
        WorkBudget.Run(SchemaSubject, budget => new ProtobufSchema(source, budget));

    /// <summary>Shows what is on the wire. Fields that the type lacks, or all fields without a type, appear by number.</summary>
    public static JsonPreview Preview(ProtobufType? type, ReadOnlyMemory<byte> payload, int maxBytes) => JsonSink.Preview(
        Subject, maxBytes, output => new ProtobufDecoder(output) { RoundTrips = type is not null }.WriteMessage(type, payload.AsSegment()));

    public ProtobufType? Find(int[]? messageIndexes)
    {
        var (candidates, found) = (Messages, (ProtobufType?)null);
        foreach (var index in messageIndexes is null or [] ? [0] : messageIndexes)
        {
            found = candidates.ElementAtOrDefault(index);
            candidates = found?.Messages ?? [];
        }

        return found;
    }

    public override string Canonicalize(bool normalize) => WorkBudget.Run(SchemaSubject, budget =>
    {
        var printed = Source with { Text = new ProtoPrinter(File, symbols, normalize, budget).Print() };

        // The text is stored in place of the input, so it must parse. A descriptor has not been through the parser yet.
        printed.CheckSize();
        if (IsDescriptor)
        {
            ProtoFileReader.Parse("the canonical text", printed.Text, lenient: false, budget);
        }

        return printed.Text;
    });

    public override string? Render(string format) => format.Equals("serialized", StringComparison.OrdinalIgnoreCase)
        ? WorkBudget.Run(SchemaSubject, budget => ProtoDescriptorWriter.Build(File, symbols, budget).ToByteString().ToBase64())
        : null;

    public override void ValidateStrictly() => WorkBudget.Run(SchemaSubject, budget =>
    {
        new ProtobufValidator(File, symbols, budget).Validate();
        return this;
    });

    public override IReadOnlyList<SchemaViolation> CheckCanRead(ParsedSchema writer, bool lenient) => writer is ProtobufSchema other
        ? WorkBudget.Run(SchemaSubject, budget => new ProtobufCompatibility(this, other, budget).Check())
        : FormatChanged(writer);

    public override ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null) =>
        JsonSink.Complete(Subject, output => new ProtobufDecoder(output).WriteMessage(At(messageIndexes), payload.AsSegment()));

    public override byte[] Encode(JsonElement value, int[]? messageIndexes = null, bool isPreview = false) =>
        WorkBudget.Run(Subject, budget => new ProtobufEncoder(budget).Encode(At(messageIndexes), new(value) { IsPreview = isPreview }));

    public ProtobufType At(int[]? indexes) =>
        Find(indexes) ?? throw new FormatException($"the schema has no message at [{string.Join(", ", indexes ?? [0])}]");
}
