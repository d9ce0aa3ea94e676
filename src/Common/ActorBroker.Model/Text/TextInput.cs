using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Model.Text;

/// <summary>
/// Reads the text files that users supply, in UTF-8, UTF-16, UTF-32 or Latin-1 and with a size limit. See
/// docs/reference/input.md. Every method throws <see cref="IOException"/> for a file that is unreadable, too large or not text.
/// </summary>
internal static class TextInput
{
    /// <summary>The size limit of HOCON, properties, password and token files.</summary>
    public const int MaxSettingsBytes = 1 << 20;

    /// <summary>The size limit of JSON, CSV and certificate files.</summary>
    public const int MaxDataBytes = 32 << 20;

    /// <summary>Returns the text of a file, without byte order marks and with <c>\n</c> for every line ending.</summary>
    public static string ReadText(string path, int maxBytes = MaxSettingsBytes)
    {
        var bytes = ToByteEncoding(ReadBytes(path, maxBytes)).Span;
        if (bytes.IndexOf((byte)0) is >= 0 and var nul)
        {
            throw new IOException(
                $"{path}, line {bytes[..nul].Count((byte)'\n') + 1}: found a NUL byte. The file is binary or mixes encodings; "
                + "save it as plain text in UTF-8.");
        }

        return Normalize(Decode(bytes));
    }

    /// <summary>Returns a PEM file as UTF-8 without byte order marks, and any other file (DER, PKCS#12) unchanged.</summary>
    public static byte[] ReadPemOrBinary(string path)
    {
        var bytes = ReadBytes(path, MaxDataBytes);
        var text = ToByteEncoding(bytes).Span;
        return text.IndexOf("-----BEGIN "u8) >= 0 ? Encoding.UTF8.GetBytes(Normalize(Decode(text))) : bytes.ToArray();
    }

    /// <summary>Returns the bytes of a file. The limit also applies to pipes and devices, which have no length.</summary>
    public static ReadOnlyMemory<byte> ReadBytes(string path, int maxBytes)
    {
        if (path.Length == 0 || Directory.Exists(path))
        {
            throw new IOException(path.Length == 0 ? "the file name is empty." : $"{path} is a directory; specify a file.");
        }

        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        var length = file.CanSeek ? file.Length : 0;
        using var content = new MemoryStream(length <= maxBytes ? (int)length : throw TooLarge());
        Span<byte> chunk = stackalloc byte[16 * 1024];
        while (file.Read(chunk) is > 0 and var count)
        {
            content.Write(content.Length + count <= maxBytes ? chunk[..count] : throw TooLarge());
        }

        return content.GetBuffer().AsMemory(0, (int)content.Length);

        IOException TooLarge() => new($"{path} is larger than the limit of {maxBytes >> 20} MiB. Check that it is the right file.");
    }

    /// <summary>Drops a byte order mark and converts UTF-16 and UTF-32 to UTF-8. Other bytes are unchanged.</summary>
    public static ReadOnlyMemory<byte> ToByteEncoding(ReadOnlyMemory<byte> bytes) =>
        DetectWideEncoding(bytes.Span, out var markLength) is { } wide
            ? Encoding.UTF8.GetBytes(wide.GetString(bytes.Span[markLength..]))
            : bytes[markLength..];

    /// <summary>
    /// Decodes each line as UTF-8 if it is valid, and otherwise as Latin-1, so that one old comment does not change how
    /// the rest of a file is read.
    /// </summary>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            return Encoding.UTF8.GetString(bytes);
        }

        var text = new StringBuilder(bytes.Length + 1);
        foreach (var line in bytes.Split((byte)'\n'))
        {
            text.Append((Utf8.IsValid(bytes[line]) ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes[line])).Append('\n');
        }

        return text.ToString(0, text.Length - 1);
    }

    /// <summary>Returns UTF-16 or UTF-32 if the text starts like one of them, and otherwise null.</summary>
    /// <param name="markLength">The length of the byte order mark, including that of UTF-8.</param>
    public static Encoding? DetectWideEncoding(ReadOnlySpan<byte> start, out int markLength)
    {
        markLength = start switch
        {
            [0xFF, 0xFE, 0, 0, ..] or [0, 0, 0xFE, 0xFF, ..] => 4,
            [0xEF, 0xBB, 0xBF, ..] => 3,
            [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] => 2,
            _ => 0,
        };
        return start switch
        {
            _ when markLength == 4 => new UTF32Encoding(bigEndian: start[0] == 0, byteOrderMark: false),
            [0xFF, 0xFE, ..] or [>= 9, 0, >= 9, 0, >= 9, 0, ..] => Encoding.Unicode,
            [0xFE, 0xFF, ..] or [0, >= 9, 0, >= 9, 0, >= 9, ..] => Encoding.BigEndianUnicode,
            _ => null,
        };
    }

    /// <summary>Returns a user's text for a message, with its middle left out if it is long.</summary>
    public static string Excerpt(string text, int maxLength = 200) =>
        text.Length <= maxLength ? text : $"{text.AsSpan(0, maxLength / 2)}…{text.AsSpan(text.Length - (maxLength / 2))}";

    /// <summary>Concatenated files have byte order marks in the middle, and Windows' <c>copy</c> appends a Ctrl+Z.</summary>
    private static string Normalize(string text) =>
        text.Replace("\r\n", "\n").Replace('\r', '\n').Replace("\n\uFEFF", "\n").TrimStart('\uFEFF').TrimEnd('\x1a');
}
