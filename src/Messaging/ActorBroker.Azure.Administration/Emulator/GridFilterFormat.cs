using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Queues.Topology;
using static ActorBroker.Queues.Topology.GridOperator;

namespace ActorBroker.Azure.Administration.Emulator;

/// <summary>Reads and writes the filter of an Event Grid subscription, with Azure's names and limits.</summary>
internal static class GridFilterFormat
{
    private const int MaxConditions = 25;
    private const int MaxValues = 25;
    private const int MaxEventTypes = 100;
    private const int MaxLength = 512;

    /// <summary>Returns null for a filter that every event passes.</summary>
    public static GridFilter? Read(ConfigValue value)
    {
        value.WithOnly(
            "includedEventTypes", "subjectBeginsWith", "subjectEndsWith", "isSubjectCaseSensitive", "advancedFilters",
            "enableAdvancedFilteringOnArrays");
        var conditions = value["advancedFilters"].Items.Select(ReadCondition).ToList();
        var valueCount = conditions.Sum(static one => one.Texts?.Length ?? one.Numbers?.Length / (IsRange(one.Operator) ? 2 : 1) ?? 0);
        if (conditions.Count > MaxConditions || valueCount > MaxValues)
        {
            throw value["advancedFilters"].Error(
                $"a subscription can have at most {MaxConditions} filters, with {MaxValues} values in all");
        }

        var filter = new GridFilter
        {
            EventTypes = ReadEventTypes(value["includedEventTypes"]),
            SubjectPrefix = ReadOptional(value["subjectBeginsWith"]),
            SubjectSuffix = ReadOptional(value["subjectEndsWith"]),
            IsSubjectCaseSensitive = value["isSubjectCaseSensitive"].Flag ?? false,
            SearchesArrays = value["enableAdvancedFilteringOnArrays"].Flag ?? false,
            Conditions = conditions is [] ? null : conditions,
        };
        return filter is { EventTypes: null, SubjectPrefix: null, SubjectSuffix: null, Conditions: null } ? null : filter;
    }

    /// <summary>Returns null for all types.</summary>
    public static List<string>? ReadEventTypes(ConfigValue list) => list.Items.Select(ReadText).ToList() switch
    {
        { Count: > MaxEventTypes } => throw list.Error($"a subscription can have at most {MaxEventTypes} event types"),
        var types => types is [] || types.Contains("All", StringComparer.OrdinalIgnoreCase) ? null : types,
    };

    public static JsonObject Write(GridFilter filter) => ConfigValue.ObjectOf(
        ("includedEventTypes", filter.EventTypes is { } types ? new JsonArray([.. types.Select(static type => (JsonNode)type)]) : null),
        ("subjectBeginsWith", filter.SubjectPrefix),
        ("subjectEndsWith", filter.SubjectSuffix),
        ("isSubjectCaseSensitive", filter.IsSubjectCaseSensitive ? true : null),
        ("advancedFilters", filter.Conditions is { } conditions ? new JsonArray([.. conditions.Select(WriteCondition)]) : null),
        ("enableAdvancedFilteringOnArrays", filter.SearchesArrays ? true : null));

    private static bool IsRange(GridOperator kind) => kind is NumberInRange or NumberNotInRange;

    private static bool HasOneValue(GridOperator kind) =>
        kind is BoolEquals or NumberLessThan or NumberLessThanOrEquals or NumberGreaterThan or NumberGreaterThanOrEquals;

    private static GridCondition ReadCondition(ConfigValue value)
    {
        var name = value.WithOnly("operatorType", "key", "value", "values")["operatorType"];
        var kind = name.Text.All(char.IsAsciiLetter) && Enum.TryParse<GridOperator>(name.Text, ignoreCase: true, out var known)
            ? known
            : throw name.Error($"expected one of {string.Join(", ", Enum.GetNames<GridOperator>())}");
        var condition = new GridCondition(kind, ReadOptional(value["key"]) ?? throw value["key"].Error("the field is missing"));
        List<ConfigValue> operands = [.. value["values"].Items, .. value["value"].IsMissing ? [] : (ConfigValue[])[value["value"]]];
        return kind switch
        {
            IsNullOrUndefined or IsNotNull => operands is [] ? condition : throw value.Error($"{kind} has no value"),
            _ when operands is [] || (HasOneValue(kind) && operands.Count > 1) =>
                throw value.Error(HasOneValue(kind) ? $"{kind} needs one value" : $"{kind} needs a list of values"),
            BoolEquals => condition with { Flag = operands[0].Flag ?? throw operands[0].Error("expected true or false") },
            NumberInRange or NumberNotInRange => condition with { Numbers = [.. operands.SelectMany(ReadRange)] },
            >= StringIn => condition with { Texts = [.. operands.Select(ReadText)] },
            _ => condition with { Numbers = [.. operands.Select(ReadNumber)] },
        };
    }

    private static double[] ReadRange(ConfigValue range) => range.Items.Select(ReadNumber).ToArray() is [var low, var high] && low <= high
        ? [low, high]
        : throw range.Error("expected a range such as [1, 10]");

    private static double ReadNumber(ConfigValue value) =>
        double.TryParse(value.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)
            ? number
            : throw value.Error("expected a number");

    private static string ReadText(ConfigValue value) =>
        value.Text.Length <= MaxLength ? value.Text : throw value.Error($"it can have at most {MaxLength} characters");

    private static string? ReadOptional(ConfigValue value) => value.IsMissing || value.Text is "" ? null : ReadText(value);

    private static JsonObject WriteCondition(GridCondition condition)
    {
        var numbers = condition.Numbers?.Select(static number => (JsonNode)number);
        var values = IsRange(condition.Operator)
            ? numbers!.Chunk(2).Select(JsonNode (range) => new JsonArray(range))
            : numbers ?? condition.Texts?.Select(static text => (JsonNode)text);
        return ConfigValue.ObjectOf(
            ("operatorType", $"{condition.Operator}"),
            ("key", condition.Key),
            HasOneValue(condition.Operator)
                ? ("value", values?.First() ?? condition.Flag)
                : ("values", values is null ? null : new JsonArray([.. values])));
    }
}
