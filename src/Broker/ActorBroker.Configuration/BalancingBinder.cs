using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>balancing</c>.</summary>
internal static class BalancingBinder
{
    public static BalancingOptions Bind(SettingsReader read) => new()
    {
        Enabled = read.Bool("balancing.enabled"),
        IntervalMs = read.Int("balancing.interval"),
        SettleTimeMs = read.Int("balancing.settle-time"),
        DeadBrokerTimeoutMs = read.Int("balancing.dead-broker-timeout"),
        StalledMoveTimeoutMs = read.Int("balancing.stalled-move-timeout"),
        ManualPauseMs = read.Int("balancing.manual-pause"),
        MaxMoves = read.Int("balancing.max-moves"),
        MaxDiskPercentage = read.Int("balancing.max-disk-percentage"),
        TolerancePercentage = read.Int("balancing.tolerance-percentage"),
        ToleratedBytes = read.Number("balancing.tolerated-bytes"),
    };
}
