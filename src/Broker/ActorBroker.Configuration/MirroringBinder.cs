using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>mirroring</c>.</summary>
internal static class MirroringBinder
{
    public static MirroringOptions Bind(SettingsReader read) => new()
    {
        ConnectionsPerBroker = read.Int("mirroring.connections-per-broker"),
        FetchMaxBytes = read.Int("mirroring.fetch-max-bytes"),
        FetchMaxWaitMs = read.Int("mirroring.fetch-max-wait"),
        MaxMemoryBytes = read.Number("mirroring.max-memory"),
        RequestTimeoutMs = read.Int("mirroring.request-timeout"),
        RetryBackoffMs = read.Int("mirroring.retry-backoff"),
        RetryBackoffMaxMs = read.Int("mirroring.retry-backoff-max"),
        SyncIntervalMs = read.Int("mirroring.sync-interval"),
        StatusTimeoutMs = read.Int("mirroring.status-timeout"),
        PromoteQuietMs = read.Int("mirroring.promote-quiet-period"),
        AllowedLocations = read.List("mirroring.allowed-locations"),
    };
}
