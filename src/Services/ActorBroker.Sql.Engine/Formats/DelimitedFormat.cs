using System.Buffers;
using System.Globalization;
using System.Text;
using CsvHelper;
using CsvHelper.Configuration;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Reads one line of CSV. An empty field is NULL.</summary>
internal sealed class DelimitedRowReader(SqlRecordPart part, int[] slots) : SqlRowReader(slots)
{
    private readonly DelimitedLineSplitter splitter = new(part.Format.Delimiter ?? ',');

    public override bool Read(ReadOnlySpan<byte> bytes, object?[] row)
    {
        var fields = splitter.Split(Encoding.UTF8.GetString(bytes).TrimStart('\uFEFF').TrimEnd('\r', '\n'));
        if (fields.Length != Slots.Length)
        {
            throw new FormatException(
                $"Expected {Slots.Length} fields separated by '{part.Format.Delimiter ?? ','}', but found {fields.Length}. "
                + $"Check the columns and {(part.IsKey ? "KEY" : "VALUE")}_DELIMITER.");
        }

        for (var i = 0; i < fields.Length; i++)
        {
            try
            {
                if (Slots[i] >= 0)
                {
                    row[Slots[i]] = fields[i].Length == 0 ? null : SqlWireValues.Parse(fields[i], part.Columns[i].Type);
                }
            }
            catch (FormatException error)
            {
                throw InColumn(part.Columns[i], error);
            }
        }

        return true;
    }
}

/// <summary>Splits one line of CSV into its fields.</summary>
internal sealed class DelimitedLineSplitter(char delimiter)
{
    private const int InitialBufferChars = 256;

    private readonly CsvConfiguration configuration = new(CultureInfo.InvariantCulture)
    {
        Delimiter = $"{delimiter}",
        WhiteSpaceChars = [],
        BufferSize = InitialBufferChars,
        ProcessFieldBufferSize = InitialBufferChars,

        // A quote within an unquoted field, as in 12" vinyl, is ordinary text.
        BadDataFound = static found => _ = found.Field.StartsWith('"') ? throw new FormatException("A quoted field is malformed.") : 0,
    };

    public string[] Split(string line)
    {
        if (!line.Contains('"'))
        {
            return line.Split(configuration.Delimiter);
        }

        using var parser = new CsvParser(new StringReader(line), configuration);
        var fields = parser.Read() ? parser.Record! : [];
        return parser.Read() ? throw new FormatException("The record has more than one line of CSV.") : fields;
    }
}

/// <summary>Writes one line of CSV. It quotes what Commons CSV quotes, so that a key has the same partition as in Java.</summary>
internal sealed class DelimitedRowWriter(SqlRecordPart part, int[] slots) : SqlRowWriter(part, slots)
{
    private readonly char delimiter = part.Format.Delimiter ?? ',';

    protected override void Encode(object?[] row, IBufferWriter<byte> output) => Encoding.UTF8.GetBytes(
        string.Join(delimiter, Slots.Select((slot, i) => row[slot] is { } value ? Quote(SqlWireValues.Format(value), i) : "")), output);

    private string Quote(string text, int index) =>
        (text, index) is ("", 0) or ([<= '#', ..] or [.., <= ' '], _) || text.AsSpan().ContainsAny([delimiter, '"', '\r', '\n'])
            ? $"\"{text.Replace("\"", "\"\"")}\""
            : text;
}
