using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ActorBroker.Network.Tls;

/// <summary>Names in certificates as Java writes them by RFC 2253, which is what Kafka's rules for principals are made for: <c>CN=alice,O=Example\, Inc.,C=DE</c>.</summary>
public static class DistinguishedName
{
    private const string Escaped = ",=+<>#;\"\\";

    /// <summary>The keywords that the RFC has. Other attributes stand as numbers, with their bytes.</summary>
    private static readonly Dictionary<string, string> Keywords = new()
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "STREET",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.1"] = "UID",
        ["0.9.2342.19200300.100.1.25"] = "DC",
    };

    public static string Format(X500DistinguishedName name)
    {
        var parts = new List<string>();
        var sequence = new AsnReader(name.RawData, AsnEncodingRules.BER).ReadSequence();
        while (sequence.HasData)
        {
            var attributes = new List<string>();
            var set = sequence.ReadSetOf();
            while (set.HasData)
            {
                attributes.Add(FormatAttribute(set.ReadSequence()));
            }

            parts.Add(string.Join('+', attributes));
        }

        // The certificate has the largest unit first.
        parts.Reverse();
        return string.Join(',', parts);
    }

    private static string FormatAttribute(AsnReader attribute)
    {
        var type = attribute.ReadObjectIdentifier();
        var value = attribute.PeekEncodedValue();
        return Keywords.TryGetValue(type, out var keyword) && TryReadText(attribute) is { } text
            ? $"{keyword}={Escape(text)}"
            : $"{keyword ?? type}=#{Convert.ToHexStringLower(value.Span)}";
    }

    private static string? TryReadText(AsnReader attribute)
    {
        var tag = attribute.PeekTag();
        if (tag.TagClass != TagClass.Universal || tag.IsConstructed)
        {
            return null;
        }

        // Like Java, ignore the alphabet of the string type: some authorities put '_', '*' or '@' in a PrintableString.
        var content = attribute.PeekContentBytes().Span;
        return (UniversalTagNumber)tag.TagValue switch
        {
            UniversalTagNumber.BMPString => Encoding.BigEndianUnicode.GetString(content),
            UniversalTagNumber.T61String when !System.Text.Unicode.Utf8.IsValid(content) => Encoding.Latin1.GetString(content),
            UniversalTagNumber.T61String or UniversalTagNumber.PrintableString or UniversalTagNumber.UTF8String
                or UniversalTagNumber.IA5String or UniversalTagNumber.GeneralString => Encoding.UTF8.GetString(content),
            _ => null,
        };
    }

    private static string Escape(string value)
    {
        var result = new StringBuilder(value.Length);
        for (var i = 0; i < value.Length; i++)
        {
            var isOuterSpace = value[i] == ' ' && (value.AsSpan(0, i).Trim(' ').IsEmpty || value.AsSpan(i).Trim(' ').IsEmpty);
            if (value[i] == '\0')
            {
                result.Append("\\00");
                continue;
            }

            result.Append(isOuterSpace || Escaped.Contains(value[i]) ? "\\" : "").Append(value[i]);
        }

        return result.ToString();
    }
}
