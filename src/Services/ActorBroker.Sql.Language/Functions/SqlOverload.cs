using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>Computes a function's result from arguments that have the types of its parameters.</summary>
internal delegate object? SqlFunctionBody(ReadOnlySpan<object?> arguments);

/// <summary>A parameter, written as <c>TYPE name</c>. The type ends with ? if it accepts NULL, and then with ... if it repeats.</summary>
internal sealed record SqlFunctionParameter(string Name, SqlTypePattern Pattern, bool AcceptsNull, bool IsVariadic)
{
    public string TypeName => Pattern.ToString();

    public static SqlFunctionParameter Parse(string text)
    {
        var space = text.LastIndexOf(' ');
        var type = text[..space];
        return new(text[(space + 1)..], SqlTypePattern.Parse(type.TrimEnd('.', '?')), type.Contains('?'), type.EndsWith('.'));
    }

    public override string ToString() => $"{Name} {TypeName}{(IsVariadic ? "..." : "")}";
}

/// <summary>One signature of a function, with either a scalar or an aggregate implementation.</summary>
internal sealed class SqlOverload(string parameters, string returnType)
{
    public SqlOverload(IReadOnlyList<SqlFunctionParameter> declared, SqlType result)
        : this("", result.ToString()) => (Parameters, Result) = (declared, SqlTypePattern.Of(result));

    public IReadOnlyList<SqlFunctionParameter> Parameters
    {
        get => field ??= [.. SqlTypePattern.SplitList(parameters).Select(SqlFunctionParameter.Parse)];
        private init;
    }

    public SqlTypePattern Result { get => field ??= SqlTypePattern.Parse(returnType); private init; }

    public string ReturnTypeName => returnType;

    public Func<SqlCallSite, SqlFunctionBody>? CreateBody { get; init; }

    public Func<SqlCallSite, SqlAggregation>? CreateAggregation { get; init; }

    /// <summary>Matches the types of the arguments, in which null stands for a lambda. Returns null if they do not match.</summary>
    public SqlOverloadMatch? Match(IReadOnlyList<SqlType?> types)
    {
        var repeats = Math.Max(0, types.Count - Parameters.Count + 1);
        var expanded = Parameters.SelectMany(parameter => Enumerable.Repeat(parameter, parameter.IsVariadic ? repeats : 1)).ToArray();
        Dictionary<string, SqlType> variables = [];
        int? cost = expanded.Length == types.Count ? 0 : null;
        for (var i = 0; i < types.Count && cost is not null; i++)
        {
            var pattern = expanded[i].Pattern;
            cost += pattern.IsLambda != (types[i] is null) ? null : pattern.Match(types[i] ?? SqlType.Null, variables);
        }

        return cost is { } total ? new(this, expanded, variables, total) : null;
    }

    /// <summary>Matches a call in which each text literal is either a STRING or, where the overload needs one, a time.</summary>
    public SqlOverloadMatch? MatchTimeLiterals(IReadOnlyList<SqlType?> types, Func<int, bool> isTextLiteral)
    {
        var candidate = Match([.. types.Select((type, i) => isTextLiteral(i) ? SqlType.Null : type)]);
        var targets = candidate?.Parameters.Where((_, i) => isTextLiteral(i))
            .Select(parameter => parameter.Pattern.Name == "DECIMAL"
                ? SqlType.Null
                : parameter.Pattern.Resolve(SqlType.String, candidate.Variables));
        return targets?.All(target => target.IsTemporal || target == SqlType.String) == true ? candidate : null;
    }

    public override string ToString() => $"({string.Join(", ", Parameters)})";
}

/// <summary>An overload that accepts a call, with one parameter for each argument. The match with the lowest cost is used.</summary>
internal sealed record SqlOverloadMatch(
    SqlOverload Overload, SqlFunctionParameter[] Parameters, Dictionary<string, SqlType> Variables, int Cost);
