using ActorBroker.Client;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>What holds for a record or not.</summary>
internal abstract class Condition
{
    /// <summary>Gets the key that every matching record has; null if any key can match.</summary>
    public virtual string? Key => null;

    public abstract bool Holds(FilterInput record);
}

internal sealed class AndCondition(Condition left, Condition right) : Condition
{
    public override string? Key => left.Key ?? right.Key;

    public override bool Holds(FilterInput record) => left.Holds(record) && right.Holds(record);
}

internal sealed class OrCondition(Condition left, Condition right) : Condition
{
    public override bool Holds(FilterInput record) => left.Holds(record) || right.Holds(record);
}

internal sealed class NotCondition(Condition inner) : Condition
{
    public override bool Holds(FilterInput record) => !inner.Holds(record);
}

/// <summary>A field without a comparison: it is there, and not false.</summary>
internal sealed class PresenceCondition(Operand operand) : Condition
{
    public override bool Holds(FilterInput record) => operand.Read(record).IsTrue;
}

internal enum Comparison
{
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Contains,
    StartsWith,
}

internal sealed class ComparisonCondition(Operand left, Comparison comparison, Operand right) : Condition
{
    private readonly RecordedOrder recorded = new((left as Field)?.Column, (right as Field)?.Column);
    private readonly TextSearch? escaped =
        right is Literal { Kind: FilterKind.Text } text ? new(text.Text, StringComparison.Ordinal) : null;

    public override string? Key =>
        (left, comparison, right) is (Field { IsWholeKey: true }, Comparison.Equal, Literal { Kind: FilterKind.Text } key)
            ? key.Text
            : null;

    public override bool Holds(FilterInput record)
    {
        var first = left.Read(record);
        var second = right.Read(record);
        if (comparison < Comparison.Contains && recorded.Compare(record, first, second) is { } order)
        {
            first = FilterValue.Of(order);
            second = FilterValue.Of(0);
        }

        return comparison switch
        {
            Comparison.Equal => first.Equals(second),
            Comparison.NotEqual => !first.Equals(second),
            Comparison.Less => first.CompareTo(second) < 0,
            Comparison.LessOrEqual => first.CompareTo(second) <= 0,
            Comparison.Greater => first.CompareTo(second) > 0,
            Comparison.GreaterOrEqual => first.CompareTo(second) >= 0,
            Comparison.Contains => first.Kind != FilterKind.Absent
                && (first.Text.IndexOf(second.Text) >= 0 || (RecordJson.MayHaveEscapes(first.Text) && escaped?.IsIn(first.Text) == true)),
            _ => first.Kind != FilterKind.Absent && first.Text.StartsWith(second.Text),
        };
    }
}
