using System.Text.Json;
using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas;

/// <summary>A .proto file with its imports, each given as text or as a base64 <c>FileDescriptorProto</c>.</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    private const string Subject = "Protobuf message";

    private ProtobufSchema(SchemaSource source, WorkBudget budget)
        : base(source) => (Descriptor, Messages) = new ProtobufLinker(source, budget).Link();

    public override SchemaFormat Format => SchemaFormat.Protobuf;

    /// <summary>The main file, with the type names of its message fields fully qualified.</summary>
    public FileDescriptorProto Descriptor { get; }

    public IReadOnlyList<ProtobufType> Messages { get; }

    public static ProtobufSchema Parse(SchemaSource source) =>
        WorkBudget.Run("Protobuf schema", budget => new ProtobufSchema(source, budget));

    /// <summary>Shows what is on the wire. Fields that the type lacks, or all fields without a type, appear by number.</summary>
    public static JsonPreview Preview(ProtobufType? type, ReadOnlyMemory<byte> payload, int maxBytes) =>
        JsonSink.Preview(Subject, maxBytes, output => new ProtobufDecoder(output).WriteMessage(type, payload.AsSegment()));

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

    public override ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null) =>
        JsonSink.Complete(Subject, output => new ProtobufDecoder(output).WriteMessage(Require(messageIndexes), payload.AsSegment()));

    public override byte[] Encode(JsonElement value, int[]? messageIndexes = null) =>
        WorkBudget.Run(Subject, budget => new ProtobufEncoder(budget).Encode(Require(messageIndexes), new JsonDatum(value)));

    private ProtobufType Require(int[]? indexes) =>
        Find(indexes) ?? throw new FormatException($"the schema has no message at [{string.Join(", ", indexes ?? [0])}]");
}
