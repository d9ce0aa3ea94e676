using System.Globalization;
using ActorBroker.Model.Configs;
using ConfigChange = ActorBroker.Client.ConfigChange;
using ConfigOperation = ActorBroker.Client.ConfigOperation;
using N = ActorBroker.Model.Configs.TopicConfigNames;

namespace ActorBroker.Mirroring.Following;

/// <summary>Tiers the mirror of a tiered topic. Once the mirror has <c>remote.storage.enable</c>, its operator decides.</summary>
internal static class MirrorTiering
{
    private const string SameAsTotal = "-2";

    private static readonly (string Local, string Total)[] Limits =
        [(N.LocalRetentionMs, N.RetentionMs), (N.LocalRetentionBytes, N.RetentionBytes)];

    /// <summary>Returns whether the source is tiered, and the mirror has no setting for it.</summary>
    public static bool IsWanted(IReadOnlyList<SourceSetting> source, IReadOnlyDictionary<string, string> local) =>
        ConfigDefinition.IsTrue(ValueOf(source, N.RemoteStorageEnable)) && !local.ContainsKey(N.RemoteStorageEnable)
        && !ValueOf(source, N.CleanupPolicy).Contains("compact", StringComparison.Ordinal);

    /// <summary>Returns the changes that enable tiering, and that keep the local retention within the source's total retention.</summary>
    public static IEnumerable<ConfigChange> Changes(
        IReadOnlyList<SourceSetting> source, IReadOnlyDictionary<string, string> local, bool canTier)
    {
        var enables = canTier && IsWanted(source, local);
        if (enables)
        {
            yield return new(N.RemoteStorageEnable, ConfigOperation.Set, "true");
        }

        foreach (var (name, total) in Limits)
        {
            var current = local.GetValueOrDefault(name);
            var wanted = current ?? (enables ? ValueOf(source, name) : null);
            if (Number(ValueOf(source, total)) is >= 0 and var limit && Number(wanted) is { } own && (own == -1 || own > limit))
            {
                wanted = SameAsTotal;
            }

            if (wanted is not (null or "") && wanted != current)
            {
                yield return new(name, ConfigOperation.Set, wanted);
            }
        }
    }

    private static string ValueOf(IReadOnlyList<SourceSetting> source, string name) =>
        source.FirstOrDefault(setting => setting.Name == name)?.Value ?? "";

    private static long? Number(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var value) ? value : null;
}
