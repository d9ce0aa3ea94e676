using System.Text.Json.Nodes;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Transforms;

namespace ActorBroker.Connect.Serdes.Filtering;

internal sealed class ConditionFilterOptions
{
    [Setting("filter.condition", "A JSONPath with a filter, such as $[?(@.total > 100)].", Importance = SettingImportance.High)]
    public required string Condition { get; init; }

    [Setting("filter.type", "Whether the records that match are kept or dropped.", OneOf = ["include", "exclude"],
        Importance = SettingImportance.High)]
    public required string Type { get; init; }

    [Setting("missing.or.null.behavior", "What becomes of a record that lacks a compared field.", OneOf = ["fail", "include", "exclude"])]
    public string OnMissing { get; init; } = "fail";
}

/// <summary>Confluent's transform that keeps or drops records by their content.</summary>
internal abstract class ConditionFilterTransform(bool isKey) : DataTransform<ConditionFilterOptions>(isKey)
{
    private readonly ConnectJsonWriter json = new() { NumericDecimals = true, AcceptsSchemalessLogicals = true };
    private FilterCondition condition = null!;

    public override ConnectRecord? Apply(ConnectRecord record)
    {
        var data = Read(record);
        var isMatch = data.Value is null ? null
            : condition.Test(JsonNode.Parse(json.Payload(data.Value is ConnectStruct ? data : new(data.Schema, RequireMap(data.Value)))));
        var isKept = (isMatch, Options.OnMissing) switch
        {
            (null, "fail") => throw new ConnectDataException(
                "The record lacks a field of filter.condition, or it is null. Set missing.or.null.behavior to include or exclude."),
            (null, var behavior) => behavior == "include",
            _ => isMatch == (Options.Type == "include"),
        };
        return isKept ? record : null;
    }

    protected override void Configure() => condition = new(Options.Condition);
}

[Plugin("io.confluent.connect.transforms.Filter$Key")]
internal sealed class ConditionFilterKey() : ConditionFilterTransform(isKey: true);

[Plugin("io.confluent.connect.transforms.Filter$Value")]
internal sealed class ConditionFilterValue() : ConditionFilterTransform(isKey: false);
