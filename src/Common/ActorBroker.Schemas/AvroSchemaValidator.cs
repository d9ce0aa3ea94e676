using System.Text.Json;

namespace ActorBroker.Schemas;

/// <summary>Checks names and defaults, and accepts whatever Java's validating parser accepts.</summary>
internal sealed class AvroSchemaValidator(WorkBudget budget, bool checksNamespaces = true)
{
    /// <summary>False while a default is being checked, so that a default that contains itself is invalid.</summary>
    private readonly Dictionary<AvroField, bool> defaults = [];

    public void Validate(AvroType type)
    {
        var names = type.FullName.Split('.')[(checksNamespaces ? 0 : ^1)..].Concat(type.Symbols.Keys).Concat(type.Fields.Keys)
            .Concat(type.Aliases.Select(static alias => AvroType.Split(alias).Name));
        if (budget.Each(names).FirstOrDefault(static name => !IsName(name)) is { } invalid)
        {
            throw new FormatException(
                $"'{invalid}' in {type} is not a valid name; use letters, digits and underscores, and do not start with a digit");
        }

        if (type.Fields.Values.FirstOrDefault(field => field.Default is not null && !HasValidDefault(field)) is { } wrong)
        {
            var expected = wrong.Type.Kind == AvroKind.Union ? wrong.Type.Children : [wrong.Type];
            throw new FormatException($"the default {SchemaJson.Excerpt(wrong.Default!.Value.GetRawText())} of the field "
                + $"{type.FullName}.{wrong.Name} is not a valid {string.Join<AvroType>(" or ", expected)}; change the default or the type");
        }
    }

    private static bool IsName(string name) =>
        name.Length > 0 && !char.IsDigit(name[0]) && name.All(static character => char.IsLetterOrDigit(character) || character == '_');

    private bool HasValidDefault(AvroField field)
    {
        if (defaults.TryAdd(field, false) && field.Default is { } value)
        {
            var isNonFinite = field.Type.Kind is AvroKind.Float or AvroKind.Double
                && value.GetRawText() is "\"NaN\"" or "\"Infinity\"" or "\"-Infinity\"";
            defaults[field] = isNonFinite || Fits(field.Type, value);
        }

        return defaults[field];
    }

    private bool Fits(AvroType type, JsonElement value)
    {
        budget.Check();
        return (type.Kind, value.ValueKind) switch
        {
            (AvroKind.Union, _) => type.Children.Any(branch => Fits(branch, value)),
            (AvroKind.Null, JsonValueKind.Null) or (AvroKind.Boolean, JsonValueKind.True or JsonValueKind.False) => true,
            (AvroKind.String or AvroKind.Bytes or AvroKind.Enum or AvroKind.Fixed, JsonValueKind.String) => true,
            (AvroKind.Float or AvroKind.Double, JsonValueKind.Number) => true,
            (AvroKind.Int, JsonValueKind.Number) => value.TryGetInt32(out _),
            (AvroKind.Long, JsonValueKind.Number) => value.TryGetInt64(out _),
            (AvroKind.Array, JsonValueKind.Array) => value.EnumerateArray().All(item => Fits(type.Element, item)),
            (AvroKind.Map, JsonValueKind.Object) => value.EnumerateObject().All(entry => Fits(type.Element, entry.Value)),
            (AvroKind.Record, JsonValueKind.Object) => budget.Each(type.Fields.Values)
                .All(field => value.TryGetProperty(field.Name, out var given) ? Fits(field.Type, given) : HasValidDefault(field)),
            _ => false,
        };
    }
}
