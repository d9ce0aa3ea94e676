using System.Globalization;
using System.Numerics;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Types;

/// <summary>Maps numeric and money, at any precision.</summary>
internal static class DecimalMappings
{
    private static readonly ConnectSchema VariableScale = PgMapping.Named(
        ConnectSchema.Struct(new("scale", ConnectSchema.Int32), new("value", ConnectSchema.Bytes)) with { Doc = "Variable scaled decimal" },
        "data.VariableScaleDecimal");

    /// <param name="scale">Null if the column declares no precision.</param>
    public static PgMapping Numeric(CdcSettings settings, int precision, int? scale)
    {
        var placeholder = settings.Placeholder;
        return (settings.Options.Decimals, scale) switch
        {
            (DecimalHandling.Double, _) => new(ConnectSchema.Float64, static text => double.Parse(text, CultureInfo.InvariantCulture), "0"),
            (DecimalHandling.String, _) => new(ConnectSchema.String, text => Format(text, scale), "0"),
            (_, { } digits) => new(
                ConnectSchema.Decimal(digits).WithParameter("connect.decimal.precision", $"{precision}"), text => Parse(text, digits), "0")
            {
                Placeholder = new ConnectDecimal(placeholder.Unscaled, digits),
            },
            _ => new(VariableScale, ParseVariable, "0")
            {
                HasDefaults = false,
                Placeholder = new ConnectStruct(VariableScale, [0, placeholder.Bytes]),
            },
        };
    }

    /// <param name="serverScale">The fractional digits of the server's <c>lc_monetary</c>.</param>
    public static PgMapping Money(CdcOptions options, int serverScale)
    {
        PgMapping mapping = options.Decimals switch
        {
            DecimalHandling.Double => new(ConnectSchema.Float64, text => Amount(text).ToDouble(), "0"),
            DecimalHandling.String => new(ConnectSchema.String, text => Amount(text).ToPlainString(), "0"),
            _ => new(ConnectSchema.Decimal(options.MoneyScale), text => Amount(text), "0"),
        };
        return mapping with { HasDefaults = false };

        // The currency symbol and the separators depend on the locale, but the digits do not.
        ConnectDecimal Amount(ReadOnlySpan<char> text)
        {
            var units = BigInteger.Parse(string.Concat(text.ToString().Where(char.IsAsciiDigit)), CultureInfo.InvariantCulture);
            return new ConnectDecimal(text.ContainsAny('-', '(') ? -units : units, serverScale).Rescale(options.MoneyScale);
        }
    }

    private static string Format(ReadOnlySpan<char> text, int? scale) => text switch
    {
        "NaN" => "NAN",
        "Infinity" => "POSITIVE_INFINITY",
        "-Infinity" => "NEGATIVE_INFINITY",
        _ => Parse(text, scale).ToPlainString(),
    };

    private static ConnectDecimal Parse(ReadOnlySpan<char> text, int? scale)
    {
        if (!ConnectDecimal.TryParse(text, out var value))
        {
            throw new ConnectDataException("A Decimal cannot be NaN or infinite. Set decimal.handling.mode to string or double.");
        }

        if (scale is not { } digits || digits == value.Scale)
        {
            return value;
        }

        return value.Scale <= Math.Max(digits, 0)
            ? value.Rescale(digits)
            : throw new ConnectDataException("The number has more fractional digits than its column.");
    }

    private static ConnectStruct ParseVariable(ReadOnlySpan<char> text)
    {
        var value = Parse(text.Contains('.') ? text.TrimEnd('0') : text, scale: null);
        return new(VariableScale, [value.Scale, value.ToBytes()]);
    }
}
