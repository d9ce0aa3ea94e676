using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Decodes and encodes the payloads of one Avro, Protobuf or JSON schema, using Connect's mappings.</summary>
internal abstract class SqlSchemaCodec
{
    /// <summary>Gets the schema in Connect's terms.</summary>
    public abstract ConnectSchema Schema { get; }

    /// <summary>Gets the path of a Protobuf message in its file.</summary>
    public virtual int[]? MessageIndexes => null;

    /// <param name="messageIndexes">The Protobuf message. By default, the format names it, or it is the first.</param>
    public static SqlSchemaCodec Create(ParsedSchema schema, SqlFormat format, int[]? messageIndexes = null) =>
        (schema, format.Kind) switch
        {
            (AvroSchema avro, SqlFormatKind.Avro) => new SqlAvroCodec(avro),
            (ProtobufSchema file, SqlFormatKind.Protobuf or SqlFormatKind.ProtobufNoSr) =>
                new SqlProtobufCodec(file, format, messageIndexes),
            (JsonValueSchema json, SqlFormatKind.JsonSr) => new SqlJsonSchemaCodec(json),
            _ => throw new FormatException($"The schema's format is {FormatOf(schema).Name}, not {format.Name}."),
        };

    public static SqlFormat FormatOf(ParsedSchema schema) => new(schema.Format switch
    {
        SchemaFormat.Avro => SqlFormatKind.Avro,
        SchemaFormat.Protobuf => SqlFormatKind.Protobuf,
        _ => SqlFormatKind.JsonSr,
    });

    /// <summary>Returns the schema to register for some columns.</summary>
    public static ParsedSchema Derive(SqlRecordPart part) => part.Format.Kind switch
    {
        SqlFormatKind.Avro => SqlAvroCodec.DeriveSchema(part),
        SqlFormatKind.JsonSr => SqlJsonSchemaCodec.DeriveSchema(part),
        _ => SqlProtobufCodec.DeriveSchema(part),
    };

    /// <summary>Returns the type of the whole key or value.</summary>
    public static SqlType TypeOf(SqlRecordPart part) => part.IsBare ? part.Columns[0].Type : SqlType.Struct(part.Columns);

    /// <summary>Creates a decoder, which is not thread-safe.</summary>
    /// <param name="wanted">The top-level fields to decode, or null for the whole value.</param>
    public abstract Func<ReadOnlyMemory<byte>, object?> CreateDecoder(bool[]? wanted);

    /// <summary>Creates an encoder for values of <see cref="Schema"/>. Its result is valid until the next call.</summary>
    public abstract Func<object, ReadOnlySpan<byte>> CreateEncoder();
}
