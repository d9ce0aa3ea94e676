using System.Globalization;

namespace ActorBroker.Queues.Filters;

/// <summary>A compiled part of a rule. Conditions and values share one grammar, so each operator checks its operands' kinds.</summary>
/// <remarks>All members throw a <see cref="RuleException"/> for an invalid construct.</remarks>
internal sealed record RuleNode(RuleExpression Evaluate, bool IsCondition = false)
{
    /// <summary>Gets the property, if the node is nothing else.</summary>
    private RuleProperty? Property { get; init; }

    /// <summary>Gets the value, if the node is a literal or a parameter.</summary>
    private object? Constant { get; init; }

    public static RuleNode Of(object? constant) => new(_ => constant) { Constant = constant };

    public static RuleNode Of(RuleProperty property) =>
        new(property.IsSystem ? SystemProperties.Reader(property.Name) : scope => scope.Read(property.Name)) { Property = property };

    public static RuleNode OfNumber(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var whole) ? Of(whole)
        : !text.All(char.IsAsciiDigit) && double.Parse(text, CultureInfo.InvariantCulture) is var real && double.IsFinite(real) ? Of(real)
        : throw new RuleException("the number is too large");

    public static RuleNode Call(string function, IReadOnlyList<RuleNode> arguments) => (function.ToLowerInvariant(), arguments) switch
    {
        ("newid", []) => new(static _ => Guid.NewGuid()),
        ("property" or "p", [var argument]) when argument.AsValue() is var name => new(scope => name(scope) switch
        {
            string text => scope.Read(text),
            null or UnknownValue => RuleValues.Unknown,
            _ => throw new RuleException("The argument of property() must be a string."),
        }),
        _ => throw new RuleException($"the function {function} with {arguments.Count} arguments is unknown. Use newid() or property(name)"),
    };

    /// <summary>Combines conditions from left to right, until one has the value that decides: true for OR, false for AND.</summary>
    public static RuleNode Join(IReadOnlyList<RuleNode> nodes, bool decisive)
    {
        if (nodes is [var only])
        {
            return only;
        }

        var conditions = nodes.Select(static node => node.AsCondition()).ToArray();
        return Condition(scope =>
        {
            var result = RuleValues.Of(!decisive);
            foreach (var condition in conditions)
            {
                var value = condition(scope);
                if (value is bool truth && truth == decisive)
                {
                    return value;
                }

                result = value is bool ? result : RuleValues.Unknown;
            }

            return result;
        });
    }

    public RuleExpression AsCondition() =>
        IsCondition ? Evaluate : throw new RuleException("expected a condition, such as a comparison, but found a value");

    public RuleExpression AsValue() => IsCondition ? throw new RuleException("expected a value, but found a condition") : Evaluate;

    public RuleNode Not()
    {
        var condition = AsCondition();
        return Condition(scope => condition(scope) is bool truth ? RuleValues.Of(!truth) : RuleValues.Unknown);
    }

    public RuleNode Signed(string sign)
    {
        var value = AsValue();
        return new(scope => RuleOperators.ApplySign(sign, value(scope)));
    }

    public RuleNode Apply(string operation, RuleNode other)
    {
        var (left, right) = (AsValue(), other.AsValue());
        return new(
            scope => left(scope) is var first && first is UnknownValue ? first : RuleOperators.Apply(operation, first, right(scope)),
            IsCondition: operation[0] is '=' or '!' or '<' or '>');
    }

    public RuleNode In(IReadOnlyList<RuleNode> items) => Join([.. items.Select(item => Apply("=", item))], decisive: true);

    public RuleNode IsNull() => Property is null
        ? throw new RuleException("IS NULL applies only to a property")
        : Condition(scope => RuleValues.Of(Evaluate(scope) is null or UnknownValue));

    public RuleNode Exists() => Condition(scope => RuleValues.Of(Evaluate(scope) is not UnknownValue));

    public RuleNode Like(RuleNode pattern, RuleNode escape)
    {
        if (pattern.Constant is not (null or string) || escape.Constant is not (null or string))
        {
            throw new RuleException("the pattern and the escape character of LIKE must be strings");
        }

        var (value, patternOf, escapeOf) = (AsValue(), pattern.AsValue(), escape.AsValue());
        var known = (pattern.Constant, escape.Constant) is (string text, string letter) ? new LikePattern(text, letter) : null;
        return Condition(scope => (value(scope), patternOf(scope), escapeOf(scope)) switch
        {
            (UnknownValue, _, _) or (_, UnknownValue, _) or (_, _, UnknownValue) => RuleValues.Unknown,
            (null, _, _) or (_, null, _) => RuleValues.Of(false),
            var (actual, wanted, escaping) => RuleValues.Of(
                (known ?? new(RuleValues.TextOf(wanted), RuleValues.TextOf(escaping))).Matches(RuleValues.TextOf(actual))),
        });
    }

    private static RuleNode Condition(RuleExpression evaluate) => new(evaluate, IsCondition: true);
}

/// <summary>A reference to a system property or an application property.</summary>
internal sealed record RuleProperty(bool IsSystem, string Name)
{
    public static RuleProperty Of(string scope, string name) => scope.ToLowerInvariant() switch
    {
        "sys" => new(true, name),
        "user" => new(false, name),
        _ => throw new RuleException($"the scope {scope} is unknown. Use sys or user, or write [{scope}.{name}] for a name with a period"),
    };

    public Action<RuleScope> Set(RuleNode node)
    {
        var (value, write) = (node.AsValue(), IsSystem ? SystemProperties.Writer(Name) : (scope, result) => scope.Set(Name, result));
        return scope => write(scope, value(scope));
    }

    public Action<RuleScope> Remove() =>
        IsSystem ? throw new RuleException("a system property cannot be removed") : scope => scope.Remove(Name);
}
