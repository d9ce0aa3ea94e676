using System.Globalization;
using System.Text;

namespace ActorBroker.Sql.Language.Types;

/// <summary>
/// Replaces each half of a surrogate pair that has no partner with U+FFFD, as a UTF-8 encoder does. A function that cuts an emoji
/// leaves such a half. JSON can escape it, but most readers then reject the whole document.
/// </summary>
internal static class SqlSurrogates
{
    private const int EscapeLength = 6;

    public static string Repair(string text) =>
        text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;

    /// <summary>Repairs the <c>\u</c> escapes of JSON. Returns the same memory if there is nothing to repair.</summary>
    public static ReadOnlySpan<byte> RepairJson(ReadOnlySpan<byte> json)
    {
        byte[]? repaired = null;
        for (var position = 0; position < json.Length && json[position..].IndexOf((byte)'\\') is >= 0 and var distance;)
        {
            position += distance;
            var unit = EscapedUnit(json[position..]);
            if (char.IsHighSurrogate(unit) && char.IsLowSurrogate(EscapedUnit(json[(position + EscapeLength)..])))
            {
                position += EscapeLength;
            }
            else if (char.IsSurrogate(unit))
            {
                @"\uFFFD"u8.CopyTo((repaired ??= json.ToArray()).AsSpan(position));
            }

            position += 2;
        }

        return repaired is null ? json : repaired;
    }

    /// <summary>Returns 0 unless the text starts with a <c>\u</c> escape.</summary>
    private static char EscapedUnit(ReadOnlySpan<byte> text) => text is [(byte)'\\', (byte)'u', _, _, _, _, ..]
        && ushort.TryParse(text[2..EscapeLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit
            : default;
}
