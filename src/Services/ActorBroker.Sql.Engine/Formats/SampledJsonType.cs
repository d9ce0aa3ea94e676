using System.Text.Json;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>The narrowest type that can read all sampled values at one place in a JSON document. STRING can read any value.</summary>
internal sealed class SampledJsonType
{
    /// <summary>A nested object with more names is a map, since its names are probably data.</summary>
    private const int MaxStructFields = 200;
    private const int MaxIntegerDigits = 64;

    private readonly OrderedDictionary<string, SampledJsonType> members = [];
    private SampledJsonType? element;
    private string spelling = "";
    private SqlTypeKind kind = SqlTypeKind.Null;

    public IReadOnlyList<SqlField> Fields => [.. members.Select(static member => new SqlField(member.Key, member.Value.Type))];

    private SqlType Type => kind switch
    {
        SqlTypeKind.Boolean => SqlType.Boolean,
        SqlTypeKind.BigInt => SqlType.BigInt,
        SqlTypeKind.Decimal => SqlType.Decimal(MaxIntegerDigits, 0),
        SqlTypeKind.Double => SqlType.Double,
        SqlTypeKind.Array => SqlType.Array(element?.Type ?? SqlType.String),
        SqlTypeKind.Struct when members.Count is > 0 and <= MaxStructFields => SqlType.Struct(Fields),
        SqlTypeKind.Struct => SqlType.Map(
            SqlType.String, Fields.Select(static member => member.Type).Distinct().ToList() is [var common] ? common : SqlType.String),
        _ => SqlType.String,
    };

    public void Add(JsonElement value)
    {
        kind = (kind, KindOf(value)) switch
        {
            (_, SqlTypeKind.Null) => kind,
            (_, var next) when kind == next || kind == SqlTypeKind.Null => next,
            (_, var next) when IsNumeric(kind) && IsNumeric(next) => next > kind ? next : kind,
            _ => SqlTypeKind.String,
        };
        if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in value.EnumerateArray())
            {
                (element ??= new()).Add(item);
            }
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            var names = SqlConnectTypes.FoldNames([.. value.EnumerateObject().Select(static property => property.Name)]);
            foreach (var (property, name) in value.EnumerateObject().Zip(names))
            {
                var member = members.GetValueOrDefault(name) ?? (members[name] = new() { spelling = property.Name });
                member.Add(property.Value);
            }
        }
    }

    /// <summary>Returns each field's name and its first spelling, at all levels. An object's names precede those nested in it.</summary>
    public IEnumerable<(string Name, string Spelling)> ListSpellings() => members.Select(static one => (one.Key, one.Value.spelling))
        .Concat(members.Values.Append(element).SelectMany(static child => child?.ListSpellings() ?? []));

    /// <summary>Returns the fields with numeric types that can also read the sampled numbers. Nothing else changes.</summary>
    public IReadOnlyList<SqlField> Widen(IEnumerable<SqlField> fields) => [.. fields.Select(field =>
        members.TryGetValue(field.Name, out var member) || members.TryGetValue(field.Name.ToUpperInvariant(), out member)
            ? field with { Type = member.Widen(field.Type) }
            : field)];

    private SqlType Widen(SqlType type) => type.Kind switch
    {
        SqlTypeKind.Array when element is not null => SqlType.Array(element.Widen(type.Element)),
        SqlTypeKind.Struct => SqlType.Struct(Widen(type.Fields)),
        SqlTypeKind.Map => SqlType.Map(type.Key, members.Values.Aggregate(type.Value, static (value, member) => member.Widen(value))),
        _ => IsNumeric(type.Kind) && IsNumeric(kind) && kind > type.Kind ? Type : type,
    };

    private static bool IsNumeric(SqlTypeKind kind) => kind is SqlTypeKind.BigInt or SqlTypeKind.Decimal or SqlTypeKind.Double;

    private static SqlTypeKind KindOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Number when value.TryGetInt64(out _) => SqlTypeKind.BigInt,
        JsonValueKind.Number => value.GetRawText() is { Length: <= MaxIntegerDigits } text && !text.AsSpan().ContainsAny(".eE")
            ? SqlTypeKind.Decimal
            : SqlTypeKind.Double,
        JsonValueKind.True or JsonValueKind.False => SqlTypeKind.Boolean,
        JsonValueKind.String => SqlTypeKind.String,
        JsonValueKind.Array => SqlTypeKind.Array,
        JsonValueKind.Object => SqlTypeKind.Struct,
        _ => SqlTypeKind.Null,
    };
}
