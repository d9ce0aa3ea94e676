using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// Manages feature levels, which control what a mixed-version cluster may use (KIP-584); see
/// <see cref="KafkaAdmin.Features"/>.
/// </summary>
public sealed class FeatureAdmin
{
    private readonly ClusterClient cluster;

    internal FeatureAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Returns the supported and finalized feature levels, as one node reports them.</summary>
    /// <returns>The features, sorted by name.</returns>
    public Task<IReadOnlyList<FeatureDescription>> DescribeAsync(CancellationToken cancellation = default) => cluster.RetryAsync(
        async token => (await cluster.ConnectAnyAsync(token).ConfigureAwait(false)).Versions.Features, cancellation);

    /// <summary>Updates feature levels atomically.</summary>
    /// <exception cref="KafkaException">The cluster rejected the change.</exception>
    public async Task UpdateAsync(IReadOnlyCollection<FeatureLevelUpdate> updates, bool validateOnly = false, CancellationToken cancellation = default)
    {
        var response = await cluster.AtControllerAsync<UpdateFeaturesResponse>(
            version => new UpdateFeaturesRequest
            {
                TimeoutMs = cluster.Options.RequestTimeoutMs,
                ValidateOnly = validateOnly,
                FeatureUpdates = [.. updates.Select(update => new UpdateFeaturesRequest.FeatureUpdateKey
                {
                    Feature = update.Feature,
                    MaxVersionLevel = update.Level,
                    AllowDowngrade = version == 0 && update.Kind != FeatureUpdateKind.Upgrade,
                    UpgradeType = version == 0 ? (sbyte)FeatureUpdateKind.Upgrade : (sbyte)update.Kind,
                })],
            },
            static answer => [answer.ErrorCode],
            cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        foreach (var result in response.Results)
        {
            KafkaException.ThrowIf(result.ErrorCode, result.ErrorMessage);
        }
    }
}

/// <summary>The supported and finalized levels of a feature.</summary>
/// <param name="MinLevel">The lowest level that the responding node supports.</param>
/// <param name="MaxLevel">The highest level that the responding node supports.</param>
/// <param name="Level">The cluster's finalized level; 0 if the feature is disabled.</param>
/// <param name="Epoch">The epoch of the finalized features; -1 if there are none.</param>
public sealed record FeatureDescription(string Name, short MinLevel, short MaxLevel, short Level, long Epoch);

/// <summary>The permitted direction of a feature level change.</summary>
public enum FeatureUpdateKind : sbyte
{
    /// <summary>Raises the level.</summary>
    Upgrade = 1,

    /// <summary>Lowers the level only if no metadata is lost.</summary>
    SafeDowngrade = 2,

    /// <summary>Lowers the level even if metadata is lost.</summary>
    UnsafeDowngrade = 3,
}

/// <summary>A new level for a feature; 0 disables the feature.</summary>
public readonly record struct FeatureLevelUpdate(string Feature, short Level, FeatureUpdateKind Kind);
