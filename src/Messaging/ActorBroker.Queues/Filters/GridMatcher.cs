using System.Text.Json;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using static ActorBroker.Queues.Topology.GridOperator;

namespace ActorBroker.Queues.Filters;

/// <summary>Applies the filter of an Event Grid subscription. See docs/reference/event-grid.md.</summary>
internal static class GridMatcher
{
    private const StringComparison IgnoreCase = StringComparison.OrdinalIgnoreCase;

    public static bool Matches(GridFilter filter, QueueMessage message)
    {
        var candidate = GridEvent.Of(message);
        var subject = GridEvent.TextOf(candidate.Find("subject")) ?? "";
        var comparison = filter.IsSubjectCaseSensitive ? StringComparison.Ordinal : IgnoreCase;
        return filter.EventTypes?.Contains(GridEvent.TextOf(candidate.Find("eventType")), StringComparer.OrdinalIgnoreCase) != false
            && subject.StartsWith(filter.SubjectPrefix ?? "", comparison)
            && subject.EndsWith(filter.SubjectSuffix ?? "", comparison)
            && (filter.Conditions ?? []).All(condition => Matches(condition, Read(candidate, condition), filter.SearchesArrays));
    }

    /// <summary>A string operator compares any attribute of a CloudEvent as text, but not a field of its data.</summary>
    private static JsonElement Read(GridEvent candidate, GridCondition condition)
    {
        var value = candidate.Find(condition.Key);
        return value.ValueKind is JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False && condition.Texts is not null
            && candidate.Schema == GridSchema.CloudEvents && !condition.Key.Split('.')[0].Equals("data", IgnoreCase)
                ? JsonElement.Parse($"\"{value.GetRawText()}\"")
                : value;
    }

    private static bool Matches(GridCondition condition, JsonElement value, bool searchesArrays)
    {
        if (value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null)
        {
            return condition.Operator is IsNullOrUndefined or NumberNotIn or StringNotIn or NumberNotInRange;
        }

        var positive = condition.Operator switch
        {
            NumberNotIn => NumberIn,
            NumberNotInRange => NumberInRange,
            StringNotIn => StringIn,
            StringNotContains => StringContains,
            StringNotBeginsWith => StringBeginsWith,
            StringNotEndsWith => StringEndsWith,
            IsNullOrUndefined => IsNotNull,
            var other => other,
        };
        var isFound = positive == IsNotNull || (searchesArrays && value.ValueKind == JsonValueKind.Array
            ? value.EnumerateArray().Any(element => Holds(positive, condition, element))
            : Holds(positive, condition, value));
        return isFound == (positive == condition.Operator);
    }

    private static bool Holds(GridOperator positive, GridCondition condition, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean() == condition.Flag,
        JsonValueKind.Number => condition.Numbers is { } numbers && value.TryGetDouble(out var number) && Holds(positive, number, numbers),
        _ => GridEvent.TextOf(value) is { } text && condition.Texts?.Any(operand => Holds(positive, text, operand)) == true,
    };

    private static bool Holds(GridOperator positive, double number, double[] operands) => positive switch
    {
        NumberLessThan => number < operands[0],
        NumberLessThanOrEquals => number <= operands[0],
        NumberGreaterThan => number > operands[0],
        NumberGreaterThanOrEquals => number >= operands[0],
        NumberInRange => operands.Chunk(2).Any(range => number >= range[0] && number <= range[1]),
        _ => operands.Contains(number),
    };

    private static bool Holds(GridOperator positive, string text, string operand) => positive switch
    {
        StringContains => text.Contains(operand, IgnoreCase),
        StringBeginsWith => text.StartsWith(operand, IgnoreCase),
        StringEndsWith => text.EndsWith(operand, IgnoreCase),
        _ => text.Equals(operand, IgnoreCase),
    };
}
