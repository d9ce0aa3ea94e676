using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Connect.Data.Debezium;

/// <summary>
/// The placeholder that CDC sends for a large value that an update did not change. It has a different form in each type, and
/// again after JSON without a schema. Sources take the forms from here, and sinks recognize them here.
/// </summary>
internal sealed class UnavailableValue
{
    public const string Setting = "unavailable.value.placeholder";
    public const string DefaultText = "__debezium_unavailable_value";

    private const string HexPrefix = "hex:";

    // The digits that survive in a double, which is what JSON without a schema makes of a large decimal.
    private const string DoubleDigits = "E13";
    private const int MantissaLength = 15;

    private readonly HashSet<string> texts;
    private readonly int maxTextLength;
    private readonly string? mantissa;

    /// <param name="setting">Text, or <c>hex:</c> and bytes. If it is empty, nothing matches.</param>
    /// <exception cref="PluginSettingsException">The bytes are malformed.</exception>
    public UnavailableValue(string setting = DefaultText)
    {
        Bytes = Parse(setting);
        Text = Encoding.UTF8.GetString(Bytes);
        Unscaled = new(Bytes, isBigEndian: true);

        var hash = MD5.HashData(Bytes);
        (hash[6], hash[8]) = ((byte)((hash[6] & 0x0F) | 0x30), (byte)((hash[8] & 0x3F) | 0x80));
        Uuid = new Guid(hash, bigEndian: true).ToString();

        var base64 = Convert.ToBase64String(Bytes);
        var hstore = Encoding.UTF8.GetString(new ConnectJsonWriter().Payload(new(null, new ConnectMap { [Text] = Text })));
        texts =
        [
            Text, Uuid, hstore, base64, base64.Replace('+', '-').Replace('/', '_'), Convert.ToHexStringLower(Bytes),
            Convert.ToBase64String(Unscaled.ToByteArray(isBigEndian: true)),
        ];
        maxTextLength = texts.Max(static text => text.Length);
        mantissa = Bytes.Length > sizeof(long) && double.IsFinite((double)Unscaled) ? Mantissa((double)Unscaled) : null;
    }

    /// <summary>Gets the form in bytes, bit strings, the wkb of a geometry and the value of a variable-scale decimal.</summary>
    public byte[] Bytes { get; }

    /// <summary>Gets the form in text. A map has it as its only key and value.</summary>
    public string Text { get; }

    /// <summary>Gets the form in a UUID, which is name-based (RFC 9562, version 3).</summary>
    public string Uuid { get; }

    /// <summary>Gets the form in a Decimal of any scale.</summary>
    public BigInteger Unscaled { get; }

    /// <summary>
    /// Gets the form in a double. It is NaN, which no sink can recognize, if the placeholder is too short or long to be
    /// distinct.
    /// </summary>
    public double Approximation => mantissa is null ? double.NaN : (double)Unscaled;

    /// <summary>Returns the form in an array whose elements cannot hold the placeholder: one element for each byte. A circle or
    /// line has the byte in its last field.</summary>
    public object?[] Spell(Converter<byte, object?> convert) => Array.ConvertAll(Bytes, convert);

    /// <summary>Returns the form in an array of booleans: one element for each bit, starting with the highest.</summary>
    public object?[] SpellBits() => [.. Enumerable.Range(0, Bytes.Length * 8).Select(index => ConnectValues.Box(Bit(index)))];

    /// <summary>Returns whether the value of one column is the placeholder, with or without a schema.</summary>
    public bool Matches(object? value) => Bytes.Length > 0 && value switch
    {
        string text => text.Length <= maxTextLength && texts.Contains(text),
        byte[] bytes => bytes.AsSpan().SequenceEqual(Bytes),
        ConnectDecimal number => number.Unscaled == Unscaled,
        double number =>
            mantissa is not null && Math.Abs(number) > long.MaxValue && double.IsFinite(number) && Mantissa(number) == mantissa,
        ConnectStruct { Schema.Fields: [{ Name: "scale" }, _], Values: [int, byte[] unscaled] } => Matches(unscaled),
        ConnectStruct { Schema.Fields: [{ Name: "wkb" }, { Name: "srid" }, ..] } shape => Matches(shape.Values[0]),
        ConnectMap { Entries: [var only] } => only.Key as string == Text,
        ConnectMap { Count: 2 } map when map["scale"] is 0L => Matches(map["value"] as string),
        ConnectMap { Count: 2 or 3 } map => map.TryGetValue("srid", out _) && Matches(map["wkb"] as string),
        IReadOnlyList<object?> items => (items is [var only] && Matches(only)) || IsSpelled(items),
        _ => false,
    };

    /// <summary>
    /// Returns the dotted path of the first field of a row, or of a row within it, that is the placeholder; otherwise
    /// null.
    /// </summary>
    public string? FindField(object? row)
    {
        for (var index = 0; index < CountOf(row); index++)
        {
            var (name, value) = FieldAt(row!, index);
            if (Matches(value))
            {
                return JavaText.Of(name);
            }

            if (FindField(value) is { } inner)
            {
                return $"{JavaText.Of(name)}.{inner}";
            }
        }

        return null;
    }

    /// <summary>Returns a row without the fields that are the placeholder, as a partial update needs it.</summary>
    public ConnectData RemoveFrom(ConnectData row)
    {
        if (row.Value is ConnectStruct fields && FindField(fields) is not null)
        {
            var kept = fields.Schema.Fields
                .Select((field, index) => (field.Name, Data: new ConnectData(field.Schema, fields.Values[index])))
                .Where(field => !Matches(field.Data.Value)).Select(field => (field.Name, Data: RemoveFrom(field.Data))).ToList();
            return new ConnectStruct(
                ConnectSchema.Struct(kept.Select(static field => new ConnectField(field.Name, field.Data.Schema!))),
                [.. kept.Select(static field => field.Data.Value)]);
        }

        if (row.Value is not ConnectMap map)
        {
            return row;
        }

        var rest = new ConnectMap(map.Count);
        foreach (var (name, value) in map.Where(entry => !Matches(entry.Value)))
        {
            // The values of a map with a schema must keep their shape.
            rest[name] = row.Schema is null ? RemoveFrom(new(null, value)).Value : value;
        }

        return row with { Value = rest };
    }

    private static int CountOf(object? row) => (row as ConnectStruct)?.Values.Length ?? (row as ConnectMap)?.Count ?? 0;

    private static (object? Name, object? Value) FieldAt(object row, int index) => row is ConnectStruct fields
        ? (fields.Schema.Fields[index].Name, fields.Values[index])
        : (((ConnectMap)row).Entries[index].Key, ((ConnectMap)row).Entries[index].Value);

    private static byte[] Parse(string setting)
    {
        if (!setting.StartsWith(HexPrefix, StringComparison.Ordinal))
        {
            return Encoding.UTF8.GetBytes(setting);
        }

        var digits = setting[HexPrefix.Length..];
        return digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit)
            ? Convert.FromHexString(digits)
            : throw new PluginSettingsException(Setting, "Expected pairs of hexadecimal digits after hex:.");
    }

    private static string Mantissa(double number) =>
        Math.Abs(number).ToString(DoubleDigits, CultureInfo.InvariantCulture)[..MantissaLength];

    private bool Bit(int index) => (Bytes[index / 8] & (0x80 >> (index % 8))) != 0;

    private bool IsSpelled(IReadOnlyList<object?> items) => items is [bool, ..]
        ? items.Count == Bytes.Length * 8 && items.Index().All(bit => bit.Item is bool flag && flag == Bit(bit.Index))
        : items.Count == Bytes.Length && items.Zip(Bytes).All(static pair => IsOctet(pair.First, pair.Second));

    private static bool IsOctet(object? item, byte octet) => item switch
    {
        ConnectInstant instant => instant.Milliseconds == octet || instant == ConnectInstant.FromDays(octet),
        ConnectStruct { Schema.Fields: [.., { Name: "radius" or "c" }], Values: [.., double last] } => last == octet,
        ConnectMap shape => IsOctet(shape["radius"] ?? shape["c"], octet),
        sbyte or short or int or long or float or double => Convert.ToDouble(item, CultureInfo.InvariantCulture) == octet,
        _ => false,
    };
}
