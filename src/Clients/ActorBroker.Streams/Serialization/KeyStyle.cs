using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using JsonMetadata = System.Text.Json.Serialization.Metadata.JsonMetadataServices;

namespace ActorBroker.Streams;

/// <summary>
/// What distinguishes the JSON of equal keys: the scale of each decimal, the offset or kind of each time, and the sign of each zero.
/// A style has one character for each such part of a key, in the order of serialization.
/// </summary>
internal static class KeyStyle
{
    /// <summary>The style without trailing zeros and negative zeros, and with times in UTC.</summary>
    public const string Canonical = "";

    private const int MinutesPerDay = 1440;

    private static readonly Type[] Parts = [typeof(decimal), typeof(double), typeof(float), typeof(DateTime), typeof(DateTimeOffset)];

    /// <summary>The serialization in progress on this thread. System.Text.Json passes no state to converters.</summary>
    [ThreadStatic]
    private static (string Wanted, StringBuilder Found)? current;

    public static bool AppliesTo(Type type, JsonSerializerOptions options) => Contains(type, options, []);

    /// <summary>Returns the bytes of a key in a style, and the key's own style.</summary>
    /// <param name="styled">A serde whose options have the converters.</param>
    public static (byte[] Bytes, string OwnStyle) Apply<T>(JsonTextSerde<T> styled, T key, string style)
    {
        var found = new StringBuilder();
        current = (style, found);
        try
        {
            return (styled.Serialize(key), found.ToString());
        }
        finally
        {
            current = null;
        }
    }

    public static void AddConverters(JsonSerializerOptions options)
    {
        Add(options, JsonMetadata.DecimalConverter, static value => value.Scale, WithScale);
        Add(options, JsonMetadata.DateTimeConverter, static value => (int)value.Kind ^ (int)DateTimeKind.Utc,
            static (value, style) =>
                style is 0 or 1 or 3 ? DateTime.SpecifyKind(value, (DateTimeKind)(style ^ (int)DateTimeKind.Utc)) : value);
        Add(options, JsonMetadata.DateTimeOffsetConverter,
            static value => (value.TotalOffsetMinutes + (2 * MinutesPerDay)) % (2 * MinutesPerDay), WithOffset);
        options.Converters.Add(new FloatConverter<double>(JsonMetadata.DoubleConverter));
        options.Converters.Add(new FloatConverter<float>(JsonMetadata.SingleConverter));
    }

    private static void Add<T>(JsonSerializerOptions options, JsonConverter<T> standard, Func<T, int> styleOf, Func<T, int, T> restyle) =>
        options.Converters.Add(new StyleConverter<T>(standard, styleOf, restyle));

    private static bool Contains(Type type, JsonSerializerOptions options, HashSet<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return Parts.Contains(type) || (seen.Add(type) && options.TryGetTypeInfo(type, out var info)
            && info.Properties.Where(static member => member.Get is not null).Select(static member => member.PropertyType)
                .Concat(info.PolymorphismOptions?.DerivedTypes.Select(static derived => derived.DerivedType) ?? [])
                .Append(info.ElementType).Any(part => part is not null && Contains(part, options, seen)));
    }

    /// <summary>Records the style of the next part, and returns the style in which to write it; 0 is canonical.</summary>
    private static int Exchange(int own) =>
        current is var (wanted, found) && found.Append((char)own).Length <= wanted.Length ? wanted[found.Length - 1] : 0;

    private static decimal WithScale(decimal value, int scale)
    {
        while (value.Scale > 0 && decimal.Round(value, value.Scale - 1) is var shorter && shorter == value)
        {
            value = shorter;
        }

        return (value == 0 ? 0m : value) + new decimal(0, 0, 0, isNegative: false, (byte)Math.Min(scale, 28));
    }

    private static DateTimeOffset WithOffset(DateTimeOffset value, int style)
    {
        var minutes = style > MinutesPerDay ? style - (2 * MinutesPerDay) : style;
        return value.ToOffset(value.Year is > 1 and < 9999 && Math.Abs(minutes) <= 14 * 60 ? TimeSpan.FromMinutes(minutes) : default);
    }

    private sealed class StyleConverter<T>(JsonConverter<T> standard, Func<T, int> styleOf, Func<T, int, T> restyle) : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            typeof(T) == typeof(decimal) && reader.TokenType == JsonTokenType.String
                ? (T)(object)decimal.Parse(reader.GetString()!, NumberStyles.Float, CultureInfo.InvariantCulture)
                : standard.Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            standard.Write(writer, restyle(value, Exchange(styleOf(value))), options);
    }

    private sealed class FloatConverter<T>(JsonConverter<T> standard) : JsonConverter<T>
        where T : System.Numerics.IFloatingPointIeee754<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.String
                ? T.Parse(reader.GetString()!, CultureInfo.InvariantCulture)
                : standard.Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            var zero = Exchange(T.IsZero(value) && T.IsNegative(value) ? 1 : 0) == 1 ? T.NegativeZero : T.Zero;
            if (T.IsFinite(value))
            {
                standard.Write(writer, T.IsZero(value) ? zero : value, options);
            }
            else
            {
                writer.WriteStringValue(value.ToString(null, CultureInfo.InvariantCulture));
            }
        }
    }
}
