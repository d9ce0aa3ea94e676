using System.Text;
using System.Text.Unicode;
using ActorBroker.Model.Text;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>Detects the encoding and format of an uploaded file.</summary>
internal static class RecordUpload
{
    /// <summary>Returns the records of a file. Each enumeration parses the file again, so they are never all in memory.</summary>
    /// <exception cref="FormatException">The file is invalid. Also thrown during enumeration.</exception>
    public static IEnumerable<PortableRecord> Read(ReadOnlyMemory<byte> file)
    {
        var utf8 = TextInput.ToByteEncoding(file).TrimEnd((byte)0x1a);
        var line = 0;
        foreach (var range in utf8.Span.Split((byte)'\n'))
        {
            // Guessing a legacy code page could silently change record data.
            line++;
            if (!Utf8.IsValid(utf8.Span[range]) || utf8.Span[range].Contains((byte)0))
            {
                throw new FormatException($"Line {line}: the file is not Unicode text. Save it as CSV or JSON Lines in UTF-8.");
            }
        }

        return utf8.Span.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..]
            ? JsonRecordFile.Read(utf8)
            : CsvRecordFile.Read(Encoding.UTF8.GetString(utf8.Span));
    }
}
