using ActorBroker.Client;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>
/// Which records somebody wants to see, as <c>value.customer.id == 17 and not headers["trace"] startswith "test"</c>. Fields are <c>key</c>, <c>value</c>, <c>headers["name"]</c>,
/// <c>partition</c>, <c>offset</c>, <c>time</c> (milliseconds since 1970, or a text as <c>"2026-01-31T12:00:00Z"</c>) and <c>size</c> (bytes of key and value).
/// </summary>
public sealed class FilterExpression
{
    /// <summary>The longest filter, in characters.</summary>
    public const int MaxLength = 4_096;

    private readonly Condition? condition;

    private FilterExpression(Condition? condition) => this.condition = condition;

    /// <summary>Takes every record.</summary>
    public static FilterExpression Everything { get; } = new(null);

    public bool IsEverything => condition is null;

    /// <inheritdoc cref="Condition.Key"/>
    internal string? Key => condition?.Key;

    /// <param name="filter">Null or blank for every record.</param>
    /// <exception cref="FilterException">It cannot be understood.</exception>
    public static FilterExpression Parse(string? filter)
    {
        if (string.IsNullOrWhiteSpace(filter))
        {
            return Everything;
        }

        return filter.Length <= MaxLength ? new FilterExpression(ParseCondition(filter))
            : throw new FilterException($"the filter exceeds the limit of {MaxLength} characters", MaxLength);
    }

    public bool Takes(ConsumeResult record) => Matches(new FilterInput(record, record.Key, record.Value));

    internal bool Matches(FilterInput record) => condition is null || condition.Holds(record);

    private static Condition ParseCondition(string filter)
    {
        try
        {
            return new FilterParser(FilterWords.Read(filter)).Parse();
        }
        catch (FilterException) when (SearchCondition.IsPlainText(filter))
        {
            return new SearchCondition(filter.Trim());
        }
    }
}
