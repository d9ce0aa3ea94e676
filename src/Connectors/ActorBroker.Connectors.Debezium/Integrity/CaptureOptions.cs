using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Integrity;

/// <summary>The settings that all change data capture sources share.</summary>
internal abstract class CaptureOptions : SignalChannelOptions
{
    public const string IgnoredGapsSetting = "unlogged.changes.ignore.list";

    [Setting(IgnoredGapsSetting, "Patterns of the tables whose cascades, truncations, drops and swaps the status does not report.",
        Group = "Filters", Importance = SettingImportance.Low)]
    public string? IgnoredGaps { get; init; }

    [Setting("shadow.tables.inherit.rules", "Whether exclusions and masks also apply to a table's copies and later names.",
        Group = "Filters", Importance = SettingImportance.Low)]
    public bool InheritsRules { get; init; } = true;
}
