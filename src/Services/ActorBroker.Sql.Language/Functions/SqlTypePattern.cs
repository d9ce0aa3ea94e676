using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>
/// A type in a function's signature: a primitive, DECIMAL, ANY, UNIT, a one-letter variable, or ARRAY, MAP or LAMBDA with
/// arguments. The last argument of LAMBDA is its result.
/// </summary>
internal sealed record SqlTypePattern(string Name, SqlTypePattern[] Arguments)
{
    private const int GenericCost = 4;
    private const int NarrowingCost = 8;

    /// <summary>Gets the one type that the pattern stands for in a user-defined function.</summary>
    public SqlType? Exact { get; private init; }

    public bool IsLambda => Name == "LAMBDA";

    public bool IsTimeUnit => Name == "UNIT";

    public static SqlTypePattern Of(SqlType type) => new(type.ToString(), []) { Exact = type };

    public static SqlTypePattern Parse(string text) =>
        text.IndexOf('<') is >= 0 and var open ? new(text[..open], [.. SplitList(text[(open + 1)..^1]).Select(Parse)]) : new(text, []);

    /// <summary>Splits text at the commas that are outside angle brackets.</summary>
    public static IEnumerable<string> SplitList(string text)
    {
        for (int i = 0, start = 0, depth = 0; i < text.Length; i++)
        {
            depth += text[i] switch { '<' => 1, '>' => -1, _ => 0 };
            if (i == text.Length - 1 || (depth == 0 && text[i + 1] == ','))
            {
                yield return text[start..(i + 1)].Trim();
                start = i + 2;
            }
        }
    }

    /// <summary>Binds variables and returns the cost of converting the type, or null if the type does not match.</summary>
    public int? Match(SqlType type, Dictionary<string, SqlType> variables)
    {
        if (Exact is not null)
        {
            return type == Exact || type == SqlType.Null ? 0
                : !SqlCoercion.CanAssign(type, Exact) || (type == SqlType.String && Exact.IsTemporal) ? null
                : Exact.Kind >= type.Kind ? 1 + (Exact.Kind - type.Kind)
                : NarrowingCost;
        }

        if (Name.Length == 1 && SqlCoercion.CommonType(variables.GetValueOrDefault(Name, SqlType.Null), type) is { } common)
        {
            variables[Name] = common;
            return GenericCost;
        }

        return (Name, type.Kind) switch
        {
            (_, SqlTypeKind.Null) or ("DECIMAL", SqlTypeKind.Decimal) or ("UNIT", SqlTypeKind.String) => 0,
            ("ANY", _) => GenericCost,
            ("ARRAY", SqlTypeKind.Array) => Arguments[0].Match(type.Element, variables),
            ("MAP", SqlTypeKind.Map) => Arguments[0].Match(type.Key, variables) + Arguments[1].Match(type.Value, variables),
            _ => SqlType.FindPrimitive(Name) is { } target && SqlCoercion.CanWiden(type, target) ? target.Kind - type.Kind : null,
        };
    }

    /// <summary>Returns the type that the pattern stands for. DECIMAL, ANY and UNIT stand for <paramref name="actual"/>.</summary>
    public SqlType Resolve(SqlType actual, Dictionary<string, SqlType> variables) => Exact ?? Name switch
    {
        [_] => variables.GetValueOrDefault(Name, SqlType.Null),
        "ARRAY" => SqlType.Array(Arguments[0].Resolve(actual.Element, variables)),
        "MAP" => SqlType.Map(Arguments[0].Resolve(actual.Key, variables), Arguments[1].Resolve(actual.Value, variables)),
        _ => SqlType.FindPrimitive(Name) ?? actual,
    };

    public override string ToString() => IsLambda ? $"({string.Join(", ", Arguments.SkipLast(1))}) => {Arguments[^1]}"
        : Arguments.Length > 0 ? $"{Name}<{string.Join(", ", Arguments.AsEnumerable())}>"
        : Name;
}
