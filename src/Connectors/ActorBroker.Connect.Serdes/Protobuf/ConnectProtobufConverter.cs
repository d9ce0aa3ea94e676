using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

[Plugin("io.confluent.connect.protobuf.ProtobufConverter")]
internal sealed class ConnectProtobufConverter() : RegistryConverter<ProtobufConverterOptions>(SchemaFormat.Protobuf)
{
    private readonly ProtobufWireBuffer buffer = new();

    protected override (ParsedSchema Schema, string? RecordName, Func<ParsedSchema, PayloadWriter> Bind) Derive(ConnectSchema? schema)
    {
        var (file, message) = new ConnectToProtobufSchema(Options).Convert(schema);
        return (file, $"{file.File.Scope}.{message}"[1..], target => Bind(schema!, (ProtobufSchema)target, message));
    }

    protected override PayloadReader CreateReader(ParsedSchema schema, int? version)
    {
        var mappings = new Dictionary<ProtobufType, ProtobufMapping>();
        return (payload, indexes) =>
        {
            var type = ((ProtobufSchema)schema).At(indexes);
            return WorkBudget.Run("Protobuf message", budget =>
            {
                var mapping = mappings.GetValueOrDefault(type)
                    ?? (mappings[type] = new ProtobufToConnectMapper(Options, budget).MapRoot(type, version));
                return new ConnectData(mapping.Schema, mapping.Read(new(type, payload.AsSegment(), budget)));
            });
        };
    }

    /// <summary>Writes the top-level message that has the schema's name, or else the first.</summary>
    private PayloadWriter Bind(ConnectSchema schema, ProtobufSchema target, string message)
    {
        int[] path = [target.Messages.Index().FirstOrDefault(one => one.Item.LocalName == message).Index];
        var type = target.Find(path) ?? throw new FormatException("The registered schema has no messages.");
        var indexes = ConfluentFraming.Frame(0, [], path)[ConfluentFraming.IdPrefixBytes..];
        var writer = new ConnectProtobufWriter(Options, buffer);
        return value =>
        {
            schema.Validate(value);
            buffer.Truncate(0);
            indexes.CopyTo(buffer.Append(indexes.Length));
            writer.WriteMessage(type, schema, value);
            return buffer.Written;
        };
    }
}
