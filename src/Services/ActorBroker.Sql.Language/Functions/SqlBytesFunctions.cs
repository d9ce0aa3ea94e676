using System.Buffers.Binary;
using System.Text;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions that convert to and from BYTES.</summary>
internal static class SqlBytesFunctions
{
    private const string Category = "Bytes";
    private const string Encodings = "hex, utf8, ascii or base64";

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("TO_BYTES", Category, $"Converts text in {Encodings} to bytes.")
            .Add("STRING text, STRING encoding", "BYTES", a => ToBytes((string)a[0]!, (string)a[1]!));
        registry.Scalar("FROM_BYTES", Category, $"Converts bytes to text in {Encodings}. Hexadecimal digits are in upper case.")
            .Add("BYTES value, STRING encoding", "STRING", a => ToText((byte[])a[0]!, (string)a[1]!, Convert.ToHexString));
        registry.Scalar("ENCODE", SqlStringFunctions.Category, $"Converts text from one encoding to another: {Encodings}.")
            .Add("STRING text, STRING from, STRING to", "STRING",
                a => ToText(ToBytes((string)a[0]!, (string)a[1]!), (string)a[2]!, Convert.ToHexStringLower));
        RegisterNumber(registry, "INT", sizeof(int), bytes => BinaryPrimitives.ReadInt32BigEndian(bytes));
        RegisterNumber(registry, "BIGINT", sizeof(long), bytes => BinaryPrimitives.ReadInt64BigEndian(bytes));
        RegisterNumber(registry, "DOUBLE", sizeof(double), bytes => BinaryPrimitives.ReadDoubleBigEndian(bytes));
    }

    private static void RegisterNumber(SqlFunctionRegistry registry, string type, int size, Func<byte[], object> read)
    {
        registry.Scalar($"{type}_FROM_BYTES", Category, $"Reads exactly {size} bytes, in BIG_ENDIAN (the default) or LITTLE_ENDIAN order.")
            .Add("BYTES value", type, a => Read((byte[])a[0]!, "BIG_ENDIAN"))
            .Add("BYTES value, STRING order", type, a => Read((byte[])a[0]!, (string)a[1]!));

        object Read(byte[] bytes, string order) => order.ToUpperInvariant() switch
        {
            _ when bytes.Length != size => throw new SqlValueException($"Expected {size} bytes, but the value has {bytes.Length}."),
            "BIG_ENDIAN" => read(bytes),
            "LITTLE_ENDIAN" => read([.. Enumerable.Reverse(bytes)]),
            _ => throw new SqlValueException("Unknown byte order. Use BIG_ENDIAN or LITTLE_ENDIAN."),
        };
    }

    private static byte[] ToBytes(string text, string encoding) => encoding.ToLowerInvariant() switch
    {
        "utf8" => Encoding.UTF8.GetBytes(text),
        "ascii" => Encoding.ASCII.GetBytes(text),
        "base64" => Convert.FromBase64String(text + new string('=', -text.Count(c => !char.IsWhiteSpace(c)) & 3)),
        "hex" => Convert.FromHexString(text switch
        {
            ['0', 'x', .. var digits] => digits.Length % 2 == 0 ? digits : $"0{digits}",
            ['x' or 'X', '\'', .. var digits, '\''] => digits,
            _ => text,
        }),
        _ => throw UnknownEncoding(),
    };

    private static string ToText(byte[] bytes, string encoding, Func<byte[], string> toHex) => encoding.ToLowerInvariant() switch
    {
        "utf8" => Encoding.UTF8.GetString(bytes),
        "ascii" => new string(Array.ConvertAll(bytes, code => Ascii.IsValid(code) ? (char)code : '\uFFFD')),
        "base64" => Convert.ToBase64String(bytes),
        "hex" => toHex(bytes),
        _ => throw UnknownEncoding(),
    };

    private static SqlValueException UnknownEncoding() => new($"Unknown encoding. Use {Encodings}.");
}
