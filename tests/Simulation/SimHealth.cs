using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace Simulation;

/// <summary>A node's sync latency and wall clock, and what its process has learned about them from the controller.</summary>
internal sealed class SimHealth(World world, SimNode node) : TimeProvider
{
    public static readonly HealthOptions Options = new() { HungSyncThresholdMs = 1_000, RecoveryTimeMs = 1_000, MaxClockOffsetMs = 1_000 };

    /// <summary>The true time at the start of a run, far enough from 1970 for clocks that are behind.</summary>
    private const long EpochMs = 1_800_000_000_000;

    private ImmutableArray<BrokerCondition> brokers = [];
    private (long Since, long Until) hang;

    /// <summary>Gets or sets the error of the wall clock.</summary>
    public long SkewMs { get; set; }

    public Clocks Clocks { get; private set; } = Clocks.System;

    public long TrueTimeMs => EpochMs + world.Now;

    /// <summary>Gets how long a sync that starts now is blocked.</summary>
    public int RemainingHangMs => (int)Math.Max(0, hang.Until - world.Now);

    public override long TimestampFrequency => 1_000;

    private ClusterClock Clock => (ClusterClock)Clocks.Policy;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(TrueTimeMs + SkewMs);

    public override long GetTimestamp() => world.Now;

    public void OnStart() => (Clocks, brokers) = (new Clocks(this, new ClusterClock(this, Options.MaxClockOffsetMs)), []);

    public void Hang(int durationMs) => hang = (RemainingHangMs > 0 ? hang.Since : world.Now, Math.Max(hang.Until, world.Now + durationMs));

    public bool IsDemoted(NodeId id) => brokers.Any(broker => broker.Node == id && broker.IsDemoted);

    /// <summary>
    /// Returns a record's timestamp: the broker's once the cluster has confirmed its clock, and otherwise the
    /// producer's.
    /// </summary>
    public long NextTimestampMs() =>
        Clock.Condition == ClockCondition.Unconfirmed ? TrueTimeMs : Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public HealthReport CreateReport() =>
        new(RemainingHangMs > 0 ? (int)(world.Now - hang.Since) : node.IsDiskSlow ? 400 : 5, Clock.LocalMs)
    {
        WasDemoted = IsDemoted(node.Id),
    };

    public void OnResponse(HealthSummary? summary, long roundTripMs)
    {
        brokers = summary?.Brokers ?? brokers;
        if (summary?.ClusterTimeMs is { } clusterTimeMs)
        {
            Clock.Synchronize(clusterTimeMs, roundTripMs);
        }
    }
}
