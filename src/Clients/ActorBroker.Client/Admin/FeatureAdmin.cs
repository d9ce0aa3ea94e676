using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>The levels of features, which decide what a cluster of several versions may do (KIP-584): <see cref="KafkaAdmin.Features"/>.</summary>
public sealed class FeatureAdmin
{
    private readonly ClusterClient cluster;

    internal FeatureAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>What a node knows of features.</summary>
    /// <returns>In the order of their names.</returns>
    public Task<IReadOnlyList<FeatureDescription>> DescribeAsync(CancellationToken cancellation = default) => cluster.RetryAsync(
        async token => (await cluster.ConnectAnyAsync(token).ConfigureAwait(false)).Versions.Features, cancellation);

    /// <summary>Changes levels: all of them, or none.</summary>
    /// <exception cref="KafkaException">The cluster refuses a change.</exception>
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

/// <summary>A feature.</summary>
/// <param name="MinLevel">The lowest level that the node that was asked can run with.</param>
/// <param name="MaxLevel">The highest one.</param>
/// <param name="Level">The cluster's; 0 where the feature is off.</param>
/// <param name="Epoch">Of all levels together; -1 while there are none.</param>
public sealed record FeatureDescription(string Name, short MinLevel, short MaxLevel, short Level, long Epoch);

/// <summary>Which way a level may go.</summary>
public enum FeatureUpdateKind : sbyte
{
    /// <summary>Up.</summary>
    Upgrade = 1,

    /// <summary>Down, when nothing is lost by it.</summary>
    SafeDowngrade = 2,

    /// <summary>Down, whatever is lost.</summary>
    UnsafeDowngrade = 3,
}

/// <summary>A feature's next level; 0 switches it off.</summary>
public readonly record struct FeatureLevelUpdate(string Feature, short Level, FeatureUpdateKind Kind);
