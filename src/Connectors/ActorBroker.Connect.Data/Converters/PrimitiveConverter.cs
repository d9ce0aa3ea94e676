using System.Buffers;
using System.Buffers.Binary;

namespace ActorBroker.Connect.Data.Converters;

/// <summary>A converter for exactly one primitive type.</summary>
internal abstract class PrimitiveConverter<T>(ConnectSchema schema) : LocalConverter<PlainConverterOptions>
{
    protected sealed override ConnectSchema NullSchema { get; } = schema.Optional();

    // Kafka's number converters check only the value. The others check the schema too, even for a null.
    protected sealed override bool IsTombstone(ConnectData data) =>
        NullSchema.Type > ConnectType.Float64 && data.Schema is { } given && given.Type != NullSchema.Type
            ? throw Unsupported($"the schema {given}")
            : data.Value is null;

    protected T Unwrap(ConnectData data) => data.Value is T value ? value : throw Unsupported(ConnectValues.Describe(data.Value));

    private ConnectDataException Unsupported(string found) =>
        new($"The converter writes only {NullSchema}, but got {found}. Cast the value or choose another converter.");
}

[Plugin("org.apache.kafka.connect.converters.ByteArrayConverter")]
internal sealed class ConnectByteArrayConverter() : PrimitiveConverter<byte[]>(ConnectSchema.Bytes)
{
    protected override void Write(ConnectData data, IBufferWriter<byte> output) => output.Write(Unwrap(data));

    protected override ConnectData Read(ReadOnlySpan<byte> bytes) => new(NullSchema, bytes.ToArray());
}

/// <summary>A converter for a big-endian value of a fixed size.</summary>
internal abstract class FixedSizeConverter<T>(ConnectSchema schema, int size, Func<T, long> toBits, Func<ReadOnlySpan<byte>, T> read)
    : PrimitiveConverter<T>(schema)
{
    protected sealed override void Write(ConnectData data, IBufferWriter<byte> output)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, toBits(Unwrap(data)));
        output.Write(bytes[^size..]);
    }

    protected sealed override ConnectData Read(ReadOnlySpan<byte> bytes) => bytes.Length == size
        ? new(NullSchema, read(bytes))
        : throw new ConnectDataException($"The size of {NullSchema} is {size}, but the data has {bytes.Length} bytes.");
}

[Plugin("org.apache.kafka.connect.converters.BooleanConverter")]
internal sealed class ConnectBooleanConverter() : FixedSizeConverter<bool>(
    ConnectSchema.Boolean,
    sizeof(bool),
    static value => value ? 1 : 0,
    static bytes => bytes[0] <= 1 ? bytes[0] == 1 : throw new ConnectDataException("A boolean must be the byte 0 or 1."));

[Plugin("org.apache.kafka.connect.converters.ShortConverter")]
internal sealed class ConnectShortConverter() : FixedSizeConverter<short>(
    ConnectSchema.Int16,
    sizeof(short),
    static value => value,
    BinaryPrimitives.ReadInt16BigEndian);

[Plugin("org.apache.kafka.connect.converters.IntegerConverter")]
internal sealed class ConnectIntegerConverter() : FixedSizeConverter<int>(
    ConnectSchema.Int32,
    sizeof(int),
    static value => value,
    BinaryPrimitives.ReadInt32BigEndian);

[Plugin("org.apache.kafka.connect.converters.LongConverter")]
internal sealed class ConnectLongConverter() : FixedSizeConverter<long>(
    ConnectSchema.Int64,
    sizeof(long),
    static value => value,
    BinaryPrimitives.ReadInt64BigEndian);

[Plugin("org.apache.kafka.connect.converters.FloatConverter")]
internal sealed class ConnectFloatConverter() : FixedSizeConverter<float>(
    ConnectSchema.Float32,
    sizeof(float),
    static value => float.IsNaN(value) ? 0x7FC0_0000 : BitConverter.SingleToInt32Bits(value),
    BinaryPrimitives.ReadSingleBigEndian);

[Plugin("org.apache.kafka.connect.converters.DoubleConverter")]
internal sealed class ConnectDoubleConverter() : FixedSizeConverter<double>(
    ConnectSchema.Float64,
    sizeof(double),
    static value => double.IsNaN(value) ? 0x7FF8_0000_0000_0000 : BitConverter.DoubleToInt64Bits(value),
    BinaryPrimitives.ReadDoubleBigEndian);
