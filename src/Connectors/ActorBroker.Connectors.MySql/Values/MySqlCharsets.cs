using System.Text;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.MySql.Values;

internal delegate string TextDecoder(ReadOnlySpan<byte> bytes);

/// <summary>Decodes the server's character sets. The binlog has text as it is stored.</summary>
internal static class MySqlCharsets
{
    // Where Microsoft's code page 932 differs from JIS X 0208.
    private const string MicrosoftForms = "\uFF3C\uFF5E\u2225\uFF0D\uFFE0\uFFE1\uFFE2";
    private const string StandardForms = "\\\u301C\u2016\u2212\u00A2\u00A3\u00AC";

    private static readonly Dictionary<string, int> CodePages = new()
    {
        ["latin1"] = 1252, ["latin2"] = 28592, ["latin5"] = 28599, ["latin7"] = 28603, ["greek"] = 28597, ["hebrew"] = 28598,
        ["cp1250"] = 1250, ["cp1251"] = 1251, ["cp1256"] = 1256, ["cp1257"] = 1257, ["cp850"] = 850, ["cp852"] = 852, ["cp866"] = 866,
        ["koi8r"] = 20866, ["koi8u"] = 21866, ["macroman"] = 10000, ["macce"] = 10029, ["tis620"] = 874,
        ["sjis"] = 932, ["cp932"] = 932, ["ujis"] = 51932, ["eucjpms"] = 51932, ["euckr"] = 949, ["big5"] = 950,
        ["gb2312"] = 936, ["gbk"] = 936, ["gb18030"] = 54936,
    };

    // Pairs of a character of .NET's code page and the one that the server has for the same bytes.
    private static readonly Dictionary<string, (string From, string To)> Corrections = new()
    {
        ["sjis"] = (MicrosoftForms, StandardForms),
        ["ujis"] = (MicrosoftForms, StandardForms),
        ["gb2312"] = ("\u00B7\u2014", "\u30FB\u2015"),
        ["koi8u"] = ("\u2219\u045E\u040E", "\u2022\u255D\u256C"),
        ["cp866"] = ("\u2116\u00A4", "\u207F\u00B2"),
    };

    public static string Utf8(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);

    /// <summary>Returns the decoder. It throws <see cref="ConnectDataException"/> for text that it cannot decode.</summary>
    public static TextDecoder DecoderOf(string? charset)
    {
        var encoding = charset switch
        {
            null or "utf8" or "utf8mb3" or "utf8mb4" or "binary" => Encoding.UTF8,
            "ascii" => Encoding.ASCII,
            "ucs2" or "utf16" => Encoding.BigEndianUnicode,
            "utf16le" => Encoding.Unicode,
            "utf32" => new UTF32Encoding(bigEndian: true, byteOrderMark: false),
            _ => null,
        };
        if (encoding is not null)
        {
            return encoding.GetString;
        }

        encoding = CodePages.TryGetValue(charset!, out var page)
            ? CodePagesEncodingProvider.Instance.GetEncoding(page, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback)
            : null;
        var (from, to) = Corrections.GetValueOrDefault(charset!, ("", ""));
        return bytes =>
        {
            try
            {
                // Only swe7 differs from ASCII in the lower half.
                var text = Ascii.IsValid(bytes) && charset != "swe7" ? Encoding.ASCII.GetString(bytes)
                    : encoding?.GetString(bytes) ?? throw new DecoderFallbackException();
                return text.AsSpan().ContainsAny(from)
                    ? string.Concat(text.Select(letter => from.IndexOf(letter) is >= 0 and var index ? to[index] : letter))
                    : text;
            }
            catch (DecoderFallbackException)
            {
                throw new ConnectDataException($"The connector cannot decode this {charset} text. Convert the column to utf8mb4.");
            }
        };
    }
}
