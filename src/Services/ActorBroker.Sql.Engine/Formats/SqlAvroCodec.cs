using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>The AVRO format.</summary>
internal sealed class SqlAvroCodec(AvroSchema avro) : SqlSchemaCodec
{
    // Records have ksqlDB's names, so that a query can continue in a subject that ksqlDB has written.
    private const string Namespace = "io.confluent.ksql.avro_schemas";

    private static readonly AvroMappingOptions Options = new() { EnhancedSchemaSupport = true, IgnoreDefaultForNullables = true };

    private readonly ConnectAvroReader reader = new(avro, Options);

    public override ConnectSchema Schema => reader.Schema ?? throw new FormatException("The Avro schema describes schemaless data.");

    public static AvroSchema DeriveSchema(SqlRecordPart part) => ConnectToAvroSchema.Convert(
        SqlConnectTypes.ToSchema(TypeOf(part), part.Format.SchemaFullName ?? $"{Namespace}.KsqlDataSourceSchema", part.Format.Kind)
            with { IsOptional = false },
        Options with { ConnectMetaData = false });

    public override Func<ReadOnlyMemory<byte>, object?> CreateDecoder(bool[]? wanted) =>
        payload => ConnectAvroReader.Decode(avro.Root, Schema, avro.ToPayload(payload).AsSegment(), wanted);

    public override Func<object, ReadOnlySpan<byte>> CreateEncoder()
    {
        var (writer, buffer) = (new ConnectAvroWriter(Schema, Options), new MemoryStream());
        return value =>
        {
            buffer.SetLength(0);
            writer.Write(buffer, avro, value);
            return buffer.GetBuffer().AsSpan(0, (int)buffer.Length);
        };
    }
}
