using System.Text;
using System.Text.Json;
using ActorBroker.Schemas;
using static ActorBroker.Sql.Engine.Formats.SqlJsonScanner;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Reads a JSON object or a bare value. Properties that the query does not read are validated but not decoded.</summary>
internal sealed class JsonRowReader(SqlRecordPart part, int[] slots) : SqlRowReader(slots)
{
    private readonly JsonFieldsDecoder? fields = part.IsBare ? null : new(part.Columns, slots, part.Strictness);
    private readonly JsonFieldsDecoder? enveloped = CreatePayloadDecoder(part, slots);
    private readonly JsonValueDecoder? bare = part.IsBare && slots[0] >= 0 ? new(part.Columns[0].Type, part.Strictness) : null;

    /// <summary>Returns the text without a byte order mark, a schema id or the white space around it.</summary>
    public static ReadOnlySpan<byte> Unframe(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [(byte)'{', .., (byte)'}'] => bytes,
        [0xEF, 0xBB, 0xBF, .. var rest] => rest.Trim(" \t\r\n"u8),
        [0xFF, 0xFE, .. var rest] => Encoding.UTF8.GetBytes(Encoding.Unicode.GetString(rest).Trim()),
        [0xFE, 0xFF, .. var rest] => Encoding.UTF8.GetBytes(Encoding.BigEndianUnicode.GetString(rest).Trim()),
        _ => bytes[(ConfluentFraming.ReadId(bytes) is null ? 0 : ConfluentFraming.IdPrefixBytes)..].Trim(" \t\r\n"u8),
    };

    public override bool Read(ReadOnlySpan<byte> bytes, object?[] row)
    {
        Clear(row);
        var json = Unframe(bytes);
        if (fields is not null && json is [(byte)'{', ..])
        {
            if (enveloped is not null && SqlEnvelope.PayloadOf(json, isRequired: part.IsEnveloped) is { IsEmpty: false } payload)
            {
                enveloped.Read(payload, row);
            }

            return fields.Read(json, row) ? true : throw Malformed(json);
        }

        if (SkipValue(json, 0, depth: 0) != json.Length)
        {
            throw Malformed(json);
        }

        if (json[0] == 'n')
        {
            return false;
        }

        if (bare is not null)
        {
            row[Slots[0]] = bare.Read(json);
        }

        return fields is null ? true : throw new FormatException("Expected a JSON object. For bare values, set WRAP_SINGLE_VALUE=false.");
    }

    private static JsonFieldsDecoder? CreatePayloadDecoder(SqlRecordPart part, int[] slots)
    {
        int[] inner = [.. part.Columns.Zip(slots, static (column, slot) => SqlEnvelope.IsMember(column.Name) ? -1 : slot)];
        return part is { IsBare: false, Format.Kind: SqlFormatKind.Json } && Array.Exists(inner, static slot => slot >= 0)
            ? new(part.Columns, inner, part.Strictness)
            : null;
    }

    private static FormatException Malformed(ReadOnlySpan<byte> json)
    {
        try
        {
            _ = JsonElement.Parse(json);
            return new("The record is not valid JSON.");
        }
        catch (JsonException error)
        {
            return new($"The record is not valid JSON at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}.");
        }
    }
}
