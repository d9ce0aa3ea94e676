using System.Buffers.Binary;
using System.CommandLine;
using System.Globalization;
using System.Text;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Records;

/// <summary>Formats a key, value or header with the standard Kafka deserializer that a formatter property names.</summary>
internal sealed class ConsoleDeserializer
{
    private const string Package = "org.apache.kafka.common.serialization.";

    private readonly string property;
    private readonly Func<ReadOnlyMemory<byte>, string> format;

    /// <exception cref="CommandException">The class is not a standard deserializer.</exception>
    public ConsoleDeserializer(ConsoleProperties properties, string property)
    {
        this.property = property;
        var name = properties.Optional(property)?.Trim().Replace(Package, "");
        IsRaw = name is null or "ByteArrayDeserializer" or "ByteBufferDeserializer";
        format = name switch
        {
            null or "StringDeserializer" or "UUIDDeserializer" or "ByteArrayDeserializer" or "ByteBufferDeserializer" =>
                static bytes => Encoding.UTF8.GetString(bytes.Span),
            "BytesDeserializer" => static bytes =>
                string.Concat(bytes.ToArray().Select(static b => b is >= 32 and <= 126 and not (byte)'\\' ? $"{(char)b}" : $"\\x{b:X2}")),
            "BooleanDeserializer" => bytes => Sized(bytes, 1)[0] == 0 ? "false" : "true",
            "ShortDeserializer" => bytes => Whole(BinaryPrimitives.ReadInt16BigEndian(Sized(bytes, 2))),
            "IntegerDeserializer" => bytes => Whole(BinaryPrimitives.ReadInt32BigEndian(Sized(bytes, 4))),
            "LongDeserializer" => bytes => Whole(BinaryPrimitives.ReadInt64BigEndian(Sized(bytes, 8))),
            "FloatDeserializer" => bytes => Fractional(BinaryPrimitives.ReadSingleBigEndian(Sized(bytes, 4))),
            "DoubleDeserializer" => bytes => Fractional(BinaryPrimitives.ReadDoubleBigEndian(Sized(bytes, 8))),
            var other => throw CommandException.Usage($"{property}: the Java class {other} cannot be loaded. Use Kafka's deserializer for "
                + $"String, UUID, Bytes, Boolean, Short, Integer, Long, Float or Double, such as {Package}LongDeserializer."),
        };
    }

    /// <summary>Gets whether bytes are printed unchanged, even if they are not valid UTF-8.</summary>
    public bool IsRaw { get; }

    public static Option<string?> KeyOption() =>
        CommonOptions.Text("--key-deserializer", "class", "The standard Kafka deserializer for keys, such as LongDeserializer.");

    public static Option<string?> ValueOption() =>
        CommonOptions.Text("--value-deserializer", "class", "The standard Kafka deserializer for values, such as LongDeserializer.");

    public string? Format(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? format(present) : null;

    private static string Whole(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Fractional(IFormattable number) =>
        number.ToString(null, CultureInfo.InvariantCulture) is var text && text.TrimStart('-').All(char.IsAsciiDigit) ? text + ".0" : text;

    private ReadOnlySpan<byte> Sized(ReadOnlyMemory<byte> bytes, int length) => bytes.Length == length
        ? bytes.Span
        : throw new FormatException($"{property} expects {length} bytes, but a record has {bytes.Length}. Choose another deserializer.");
}
