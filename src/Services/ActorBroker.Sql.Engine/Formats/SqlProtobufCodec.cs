using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>The PROTOBUF and PROTOBUF_NOSR formats, for one message of a file.</summary>
internal sealed class SqlProtobufCodec : SqlSchemaCodec
{
    private readonly ProtobufConverterOptions options;
    private readonly ProtobufType message;
    private readonly bool unwrapsPrimitives;

    public SqlProtobufCodec(ProtobufSchema file, SqlFormat format, int[]? messageIndexes)
    {
        (options, unwrapsPrimitives) = (OptionsOf(format), format.UnwrapsPrimitives);
        MessageIndexes = messageIndexes ?? file.FindMessage(format.SchemaFullName)!;
        message = file.At(MessageIndexes);
    }

    public override ConnectSchema Schema => field ??= Map(null).Schema;

    public override int[] MessageIndexes { get; }

    public static ProtobufSchema DeriveSchema(SqlRecordPart part) => new ConnectToProtobufSchema(OptionsOf(part.Format))
        .Convert(SqlConnectTypes.ToSchema(TypeOf(part), part.Format.SchemaFullName, part.Format.Kind)).Schema;

    public override Func<ReadOnlyMemory<byte>, object?> CreateDecoder(bool[]? wanted)
    {
        var mapping = Map(wanted);
        return payload => WorkBudget.Run("Protobuf message", budget => mapping.Read(new(message, payload.AsSegment(), budget)));
    }

    public override Func<object, ReadOnlySpan<byte>> CreateEncoder()
    {
        var buffer = new ProtobufWireBuffer();
        var writer = new ConnectProtobufWriter(options, buffer);
        return value =>
        {
            buffer.Truncate(0);
            writer.WriteMessage(message, Schema, value);
            return buffer.Written;
        };
    }

    private static ProtobufConverterOptions OptionsOf(SqlFormat format) => new()
    {
        OptionalForNullables = format.ProtobufNullable == "OPTIONAL",
        WrapperForNullables = format.ProtobufNullable == "WRAPPER",
        IgnoreDefaultForNullables = true,
        UnwrapsRoot = false,
    };

    private ProtobufMapping Map(bool[]? wanted) => WorkBudget.Run(
        "Protobuf schema",
        budget => new ProtobufToConnectMapper(options, budget) { WantedFields = wanted, UnwrapsFields = unwrapsPrimitives }
            .MapRoot(message, null));
}
