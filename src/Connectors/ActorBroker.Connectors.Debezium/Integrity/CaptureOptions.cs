using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Integrity;

/// <summary>The settings that all change data capture sources share.</summary>
internal abstract class CaptureOptions : SignalChannelOptions
{
    public const string IgnoredGapsSetting = "unlogged.changes.ignore.list";

    [Setting(IgnoredGapsSetting, "Patterns of the tables whose cascades, truncations, drops and swaps the status does not report.",
        Group = "Filters", Importance = SettingImportance.Low)]
    public string? IgnoredGaps { get; init; }
}
