using System.Globalization;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Types;

/// <summary>Chooses Debezium's schema and representation for each PostgreSQL type.</summary>
/// <param name="moneyScale">The fractional digits of the server's <c>lc_monetary</c>.</param>
internal sealed class PgTypeMapper(CdcSettings settings, int moneyScale)
{
    private static readonly object True = true;
    private static readonly object False = false;
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly string[] ProductNumbers = ["isbn", "isbn13", "ismn", "ismn13", "issn", "issn13", "ean13", "upc"];

    private readonly CdcOptions options = settings.Options;
    private readonly string placeholder = settings.Placeholder.Text;

    /// <summary>Gets or sets whether a parser met a new enum label. PostgreSQL does not announce those.</summary>
    public bool HasStaleEnums { get; set; }

    /// <summary>Returns null if the column is to be omitted.</summary>
    public PgMapping? Map(PgType type, int modifier, bool isKey) =>
        Find(type, modifier) ?? (options.IncludeUnknownTypes || isKey ? Unknown(type) : null);

    private PgMapping? Find(PgType type, int modifier)
    {
        var mapping = type.Kind switch
        {
            PgTypeKind.Domain => Find(type.Inner!, type.Modifier) is { } inner ? inner with { HasDefaults = false } : null,
            PgTypeKind.Enum => Enum(type),
            PgTypeKind.Array => KnownArray(type.Inner!, modifier),
            PgTypeKind.Base => Scalar(type, modifier),
            _ => null,
        };
        return mapping is not { Placeholder: null } ? mapping : mapping with
        {
            Placeholder = mapping.Fallback switch
            {
                string => placeholder,
                byte[] => settings.Placeholder.Bytes,
                double => settings.Placeholder.Approximation,
                var other => other,
            },
        };
    }

    private PgMapping? Scalar(PgType type, int modifier)
    {
        var (length, scale) = type.Dimensions(modifier);
        return type.Name switch
        {
            "bool" or "bit" or "varbit" when length == 1 =>
                new(ConnectSchema.Boolean, static text => text is ['t' or '1', ..] ? True : False, "f"),
            "bit" or "varbit" =>
                new(PgMapping.Named(ConnectSchema.Bytes, "data.Bits").WithParameter("length", $"{length}"), PgText.ParseBits, ""),
            "int2" => new(ConnectSchema.Int16, static text => short.Parse(text, Invariant), "0"),
            "int4" => new(ConnectSchema.Int32, static text => int.Parse(text, Invariant), "0"),
            "int8" => new(ConnectSchema.Int64, static text => long.Parse(text, Invariant), "0"),
            "oid" => new(ConnectSchema.Int64, static text => long.Parse(text, Invariant), "0") { HasDefaults = false },
            "float4" => new(ConnectSchema.Float32, static text => float.Parse(text, Invariant), "0"),
            "float8" => new(ConnectSchema.Float64, static text => double.Parse(text, Invariant), "0"),
            "numeric" => DecimalMappings.Numeric(settings, length, modifier < 0 ? null : scale),
            "money" => DecimalMappings.Money(options, moneyScale),
            "date" => TemporalMappings.Date(options.Times),
            "time" => TemporalMappings.Time(options.Times, scale),
            "timetz" => TemporalMappings.ZonedTime(),
            "timestamp" => TemporalMappings.Timestamp(options.Times, scale),
            "timestamptz" => TemporalMappings.ZonedTimestamp(scale),
            "interval" => TemporalMappings.Interval(asText: options.Intervals == "string"),
            "bytea" => Binary(static text => Convert.FromHexString(text.TrimStart(@"\x"))),
            "hstore" => Hstore(),
            "text" or "varchar" or "bpchar" => Text(),
            "json" or "jsonb" => Text("Json") with { ZeroText = "{}" },
            "uuid" => Text("Uuid") with { ZeroText = Guid.Empty.ToString(), Placeholder = settings.Placeholder.Uuid },
            "xml" => Text("Xml"),
            "ltree" => Text("Ltree") with { HasDefaults = false },
            "tsvector" => Text("Tsvector") with { HasDefaults = false },
            "char" or "name" or "citext" or "inet" or "cidr" or "macaddr" or "macaddr8" or "int4range" or "int8range" or "numrange"
                or "tsrange" or "tstzrange" or "daterange" => Text() with { HasDefaults = false },
            var name when ProductNumbers.Contains(name) => Text() with { HasDefaults = false },
            var name => GeometryMappings.Find(name, settings.Placeholder.Bytes),
        };
    }

    private static PgMapping Text(string? name = null) => new(
        name is null ? ConnectSchema.String : PgMapping.Named(ConnectSchema.String, "data." + name), static text => text.ToString(), "");

    private PgMapping Enum(PgType type)
    {
        var mapping = Text("Enum");
        return mapping with
        {
            Schema = mapping.Schema.WithParameter("allowed", string.Join(',', type.Labels)),
            Parse = text =>
            {
                var label = text.ToString();
                HasStaleEnums |= type.KnownLabels.Add(label);
                return label;
            },
        };
    }

    private PgMapping Binary(Func<ReadOnlySpan<char>, byte[]> decode) =>
        new(settings.BinarySchema, text => settings.EncodeBinary(decode(text)), "")
        {
            HasDefaults = false,
            Placeholder = settings.EncodeBinary(settings.Placeholder.Bytes),
        };

    private PgMapping Hstore()
    {
        var schema = ConnectSchema.Map(ConnectSchema.String, ConnectSchema.String.Optional());
        var json = options.Hstores == "json" ? new ConnectJsonWriter() : null;
        return new(json is null ? schema : Text("Json").Schema, text => Encode(PgText.ParseHstore(text)), "")
        {
            HasDefaults = false,
            Placeholder = Encode(new ConnectMap { [placeholder] = placeholder }),
        };

        object Encode(ConnectMap map) => json is null ? map : Encoding.UTF8.GetString(json.Payload(new(schema, map)));
    }

    private PgMapping Unknown(PgType type) =>
        type.Kind == PgTypeKind.Array ? ArrayOf(Unknown(type.Inner!)) : Binary(static text => Encoding.UTF8.GetBytes(text.ToString()));

    // Which arrays are known, and which have required elements, follows Debezium, so that registered schemas stay the same.
    private PgMapping? KnownArray(PgType element, int modifier)
    {
        if (element.Kind == PgTypeKind.Domain || element.Name is "bit" or "varbit" or "money" or "interval" or "name" or "xml" or "point"
            || Find(element, modifier) is not { } items)
        {
            return null;
        }

        var isRequired = element.Kind == PgTypeKind.Enum || element.Name == "tsvector" || ProductNumbers.Contains(element.Name);
        return ArrayOf(isRequired ? items : items.Optional(), element.Name == "box" ? ';' : ',');
    }

    private PgMapping ArrayOf(PgMapping items, char delimiter = ',') =>
        new(ConnectSchema.Array(items.Schema), text => PgText.ParseArray(text, items.Parse, delimiter, items.Schema.IsOptional), "{}")
        {
            HasDefaults = false,

            // Elements that cannot hold the placeholder spell it, a byte each.
            Placeholder = items.Fallback switch
            {
                bool => settings.Placeholder.SpellBits(),
                IConvertible and not string =>
                    settings.Placeholder.Spell(octet => Convert.ChangeType(octet, items.Fallback.GetType(), Invariant)),
                ConnectInstant when items.Schema.LogicalType == ConnectLogicalType.Date =>
                    settings.Placeholder.Spell(octet => ConnectInstant.FromDays(octet)),
                ConnectInstant => settings.Placeholder.Spell(static octet => new ConnectInstant(octet)),
                ConnectStruct { Values: [.., double] } shape =>
                    settings.Placeholder.Spell(octet => new ConnectStruct(items.Schema, [.. shape.Values[..^1], (double)octet])),
                _ => new[] { items.Placeholder },
            },
        };
}
