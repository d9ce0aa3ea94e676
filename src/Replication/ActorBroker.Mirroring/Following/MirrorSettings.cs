using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Model.Configs;
using ConfigChange = ActorBroker.Client.ConfigChange;
using ConfigOperation = ActorBroker.Client.ConfigOperation;
using N = ActorBroker.Model.Configs.TopicConfigNames;

namespace ActorBroker.Mirroring.Following;

/// <summary>The effective value of a source topic's setting.</summary>
/// <param name="IsOverride">Whether it is set on the topic rather than inherited from the broker.</param>
internal sealed record SourceSetting(string Name, string Value, bool IsOverride);

/// <summary>Derives a mirror's topic settings from those of its source.</summary>
internal static class MirrorSettings
{
    /// <summary>Returns the settings of a new mirror.</summary>
    public static ImmutableSortedDictionary<string, string?> Initial(IReadOnlyList<SourceSetting> source, int sourceReplicas, int replicas)
    {
        var settings = source.Where(IsCopied).ToImmutableSortedDictionary(
            static setting => setting.Name, string? (setting) => setting.Value, StringComparer.Ordinal);
        var minInSync = source.FirstOrDefault(static setting => setting.Name == N.MinInsyncReplicas)?.Value;
        if (int.TryParse(minInSync, CultureInfo.InvariantCulture, out var required) && required > 1)
        {
            // A mirror with fewer replicas than its source should still tolerate the loss of one.
            var limit = replicas < sourceReplicas ? Math.Max(1, replicas - 1) : replicas;
            return settings.SetItem(N.MinInsyncReplicas, Math.Min(required, limit).ToString(CultureInfo.InvariantCulture));
        }

        return settings;
    }

    /// <summary>Returns the changes that bring an existing mirror up to date.</summary>
    public static List<ConfigChange> Changes(IReadOnlyList<SourceSetting> source, IReadOnlyDictionary<string, string> local) =>
    [
        .. from setting in source
           where IsPortable(setting.Name) && !IsDurability(setting.Name)
           let wanted = IsCopied(setting) ? setting.Value : null
           where wanted != local.GetValueOrDefault(setting.Name)
           select new ConfigChange(setting.Name, wanted is null ? ConfigOperation.Delete : ConfigOperation.Set, wanted),
    ];

    /// <summary>Returns whether the source may soon remove tombstones and abort markers that the mirror has not fetched.</summary>
    public static bool RisksMissingTombstones(TopicConfig config, long lagMs) =>
        config.CleanupPolicy.HasFlag(CleanupPolicy.Compact) && lagMs > config.DeleteRetentionMs / 2;

    /// <summary>Returns whether a setting decides which records a topic keeps.</summary>
    public static bool RemovesRecords(string name) =>
        name is N.CleanupPolicy or N.RetentionMs or N.RetentionBytes or N.DeleteRetentionMs or N.MinCompactionLagMs;

    private static bool IsCopied(SourceSetting setting) => IsPortable(setting.Name) && (setting.IsOverride || DefinesContent(setting.Name));

    /// <summary>The brokers' defaults may differ, so these settings are copied even if the source topic only inherits them.</summary>
    private static bool DefinesContent(string name) =>
        RemovesRecords(name) || name is N.MaxMessageBytes or N.MessageTimestampType or N.MaxCompactionLagMs;

    /// <summary>These settings are copied once, and then belong to this cluster's operator.</summary>
    private static bool IsDurability(string name) =>
        name is N.MinInsyncReplicas or N.UncleanLeaderElectionEnable or N.FlushMode or N.FlushMs or N.FlushMessages;

    private static bool IsPortable(string name) => TopicConfigs.Find(name) is not null
        && name is not (N.LeaderThrottledReplicas or N.FollowerThrottledReplicas or N.LocalRetentionMs or N.LocalRetentionBytes)
        && !name.StartsWith("remote.", StringComparison.Ordinal);
}
