using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using N = ActorBroker.Model.Configs.TopicConfigNames;

namespace ActorBroker.Metadata.Decisions;

/// <summary>
/// Kafka's rules for the settings of a tiered topic. They apply once there is a store, because earlier releases accepted any combination.
/// </summary>
internal sealed class TieredTopicRules(
    ControllerOptions options, ClusterImage image, string topic, IReadOnlyDictionary<string, string> settings)
{
    private const long Unlimited = -1;
    private const long SameAsTotal = -2;

    /// <summary>Gets whether the settings ask for the topic's remote data to be deleted.</summary>
    public bool DiscardsRemoteData => !IsEnabled && IsTrue(N.RemoteLogDeleteOnDisable);

    private bool IsEnabled => IsTrue(N.RemoteStorageEnable);

    private bool IsExplicit => settings.ContainsKey(N.RemoteStorageEnable);

    private bool HasRemoteData =>
        image.FindTopic(topic) is { } known && image.RemoteTopics.GetValueOrDefault(known.Id) is { HasFinishedSegments: true };

    /// <summary>Returns why the topic cannot be created with these settings or changed to them; null if it can.</summary>
    public string? Problem()
    {
        if (!options.HasRemoteStore && !HasRemoteData)
        {
            return null;
        }

        var before = image.FindTopic(topic) is null
            ? null
            : new TieredTopicRules(options, image, topic, image.ConfigOf(ConfigResource.Topic(topic)));
        if (before is { IsEnabled: true } && !IsEnabled && !DiscardsRemoteData)
        {
            return "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and turn "
                + "to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote "
                + "storage and delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`.";
        }

        // The brokers may tier the topic by a default that this controller does not share.
        if (HasRemoteData && DiscardsRemoteData && !IsExplicit && before is { IsExplicit: false })
        {
            return $"Topic '{topic}' has remote data and `remote.log.delete.on.disable=true`. Set `remote.storage.enable` explicitly: "
                + "true keeps the remote data, and false deletes it.";
        }

        // A conflict from before the store was configured does not block other changes.
        return Conflicts().Except(before?.Conflicts() ?? []).FirstOrDefault();
    }

    private IEnumerable<string> Conflicts()
    {
        // A node-wide default skips the topics that cannot be tiered, such as those of the coordinators and services.
        var isRequested = (IsEnabled && IsExplicit) || (HasRemoteData && !DiscardsRemoteData);
        var obstacle = TopicName.IsInternal(topic) ? $"Internal topic '{topic}' cannot use remote log storage."
            : ValueOf(N.CleanupPolicy).Contains("compact", StringComparison.Ordinal)
                ? "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list."
            : image.TieringProblem;
        string?[] conflicts = obstacle is not null ? [isRequested ? obstacle : null]
            : IsEnabled ?
            [
                Conflict(N.RetentionMs, N.LocalRetentionMs, N.RemoteCopyLagMs),
                Conflict(N.RetentionBytes, N.LocalRetentionBytes, N.RemoteCopyLagBytes),
            ]
            : [];
        return conflicts.OfType<string>();
    }

    private string? Conflict(string totalName, string localName, string lagName)
    {
        var (total, lag) = (Math.Max(NumberOf(totalName), Unlimited), NumberOf(lagName));
        var local = NumberOf(localName) is not SameAsTotal and var own ? own : total;
        return total != Unlimited && (local == Unlimited || local > total)
                ? $"Invalid value {local} for configuration {localName}: Value must not be -1 or more than {totalName} ({total})"
            : local != total && IsTrue(N.RemoteLogCopyDisable)
                ? $"When `{N.RemoteLogCopyDisable}` is set to true, `{localName}` must be -2 or equal to `{totalName}`, because "
                    + "no more segments are copied to the remote storage."
            : local != Unlimited && lag > local
                ? $"Invalid value {lag} for configuration {lagName}: Value must not be more than {localName} ({local})"
            : null;
    }

    private bool IsTrue(string name) => ValueOf(name).Equals("true", StringComparison.OrdinalIgnoreCase);

    private long NumberOf(string name) => long.Parse(ValueOf(name), CultureInfo.InvariantCulture);

    private string ValueOf(string name)
    {
        var definition = TopicConfigs.Find(name)!;
        var clusterWide = definition.Synonyms is [var synonym, ..]
            ? image.ConfigOf(ConfigResource.AllBrokers).GetValueOrDefault(synonym.Name)
            : null;
        return (settings.GetValueOrDefault(name) ?? clusterWide ?? options.TopicConfigDefault(name) ?? definition.Default!).Trim();
    }
}
