using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>The PROTOBUF and PROTOBUF_NOSR formats, for one message of a file.</summary>
internal sealed class SqlProtobufCodec : SqlSchemaCodec
{
    private readonly ProtobufConverterOptions options;
    private readonly ProtobufType message;

    public SqlProtobufCodec(ProtobufSchema file, SqlFormat format, int[]? messageIndexes)
    {
        options = OptionsOf(format);
        MessageIndexes = messageIndexes ?? (format.SchemaFullName is { } name
            ? Find(file.Messages, name) ?? throw new FormatException($"The schema has no message '{name}'.")
            : [0]);
        message = file.Find(MessageIndexes) ?? throw new FormatException("The message index does not exist in the schema.");
    }

    public override ConnectSchema Schema => field ??= Map(null).Schema;

    public override int[] MessageIndexes { get; }

    public static ProtobufSchema DeriveSchema(SqlRecordPart part) => new ConnectToProtobufSchema(OptionsOf(part.Format))
        .Convert(SqlConnectTypes.ToSchema(TypeOf(part), part.Format.SchemaFullName, part.Format.Kind)).Schema;

    public override Func<byte[], object?> CreateDecoder(bool[]? wanted)
    {
        var mapping = Map(wanted);
        return payload => WorkBudget.Run("Protobuf message", budget => mapping.Read(new(message, payload, budget)));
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

    private static int[]? Find(IReadOnlyList<ProtobufType> messages, string name) => messages
        .Select(int[]? (type, i) => type.FullName == $".{name}" ? [i] : Find(type.Messages, name) is { } rest ? [i, .. rest] : null)
        .FirstOrDefault(static path => path is not null);

    private ProtobufMapping Map(bool[]? wanted) => WorkBudget.Run(
        "Protobuf schema", budget => new ProtobufToConnectMapper(options, budget) { WantedFields = wanted }.MapRoot(message, null));
}
