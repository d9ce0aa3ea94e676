using System.Collections.Immutable;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Security;

namespace ActorBroker.Metadata;

/// <summary>Decides which key the cluster encrypts with, and what the metadata needs to follow it. It stores only ids of keys.</summary>
internal static class EncryptionLedger
{
    private const string Prefix = "encryption.";
    private const string ActiveEntry = Prefix + "key";
    private const long MaxCompactionLagMs = 60_000;

    public static string? ActiveKeyOf(ClusterImage image) => image.ConfigOf(BalancingLedger.Resource).GetValueOrDefault(ActiveEntry);

    /// <summary>Returns a node's keys, with the cluster's key as the one that encrypts.</summary>
    public static KeyRing In(this KeyRing keys, ClusterImage image) => keys.WithActive(ActiveKeyOf(image));

    /// <summary>Returns the ids of the active key and of those that the metadata still uses, in order.</summary>
    public static IEnumerable<string> KeysInUse(ClusterImage image) => ListSecrets(image).Select(static secrets => secrets.KeyId)
        .Append(ActiveKeyOf(image)).OfType<string>().Distinct().Order(StringComparer.Ordinal);

    public static IEnumerable<StoredSecrets> ListSecrets(ClusterImage image)
    {
        var ofLinks =
            from link in image.ClusterLinks.Values
            from property in link.Settings.Properties.Values
            let keyId = KeyRing.KeyIdOf(property.Value)
            where keyId is not null || property.Key.Split('.') is [.., "password" or "secret" or "config" or "key"] or [.., "key", "pem"]
            select (link.Name, keyId);
        var ofBrokers = SecretSettings(image).Select(static one => ($"broker {one.Resource.Name}", KeyRing.KeyIdOf(one.Value)));
        return StoredSecrets.Of("the credentials of cluster links", null, ofLinks)
            .Concat(StoredSecrets.Of("the passwords and private keys of dynamic settings", null, ofBrokers));
    }

    /// <summary>Returns whether a node has planned these edits here, so that the checks for clients' settings do not apply.</summary>
    public static bool IsPlanned(AlterConfigs command, ResourceEdits edits) =>
        !command.RespectsOwners && edits is { Resource.Type: ConfigResourceType.Broker, Expected: { } expected, Replace: false }
        && edits.Edits.All(edit => expected.ContainsKey(edit.Name)
            && (edit.Name.StartsWith(Prefix, StringComparison.Ordinal) || BrokerConfigs.IsSecret(edit.Name)));

    /// <summary>Returns the command that records a broker's first key, and activates it if all brokers agree; null if done.</summary>
    /// <param name="isFounder">Whether the broker has started a new cluster, whose first key needs no agreement.</param>
    public static AlterConfigs? PlanVote(ClusterImage image, NodeId self, string? firstKey, bool isFounder)
    {
        var ledger = image.ConfigOf(BalancingLedger.Resource);
        var isAgreed = image.Brokers.Keys.All(broker => broker == self || ledger.GetValueOrDefault(VoteOf(broker)) == firstKey);
        var active = isAgreed ? firstKey : ActiveKeyOf(image) ?? (isFounder ? firstKey : null);
        if (image.LevelOf(Feature.ServicesVersion) < 1
            || (ledger.GetValueOrDefault(VoteOf(self)) == firstKey && active == ActiveKeyOf(image)))
        {
            return null;
        }

        var premises = image.Brokers.Keys.Select(VoteOf);
        return Change(image, BalancingLedger.Resource, [Edit(VoteOf(self), firstKey), Edit(ActiveEntry, active)], premises);
    }

    /// <summary>Returns the commands that put the metadata's secrets under the active key. Each fails after a concurrent change.</summary>
    public static IEnumerable<ControllerCommand> PlanRenewal(ClusterImage image, KeyRing keys)
    {
        foreach (var link in image.ClusterLinks.Values)
        {
            if (link.MapSecrets(keys.Renew) is var renewed && renewed != link)
            {
                yield return new AlterClusterLink(renewed);
            }
        }

        foreach (var (resource, name, value) in SecretSettings(image))
        {
            if (keys.Renew(value, name) is var renewed && renewed != value)
            {
                yield return Change(image, resource, [Edit(name, renewed)], []);
            }
        }
    }

    /// <summary>Returns the commands that have compaction remove replaced secrets soon. A topic's own compaction lags stay.</summary>
    public static IEnumerable<ControllerCommand> PlanErasure(ClusterImage image, IEnumerable<string> topics) =>
        from topic in topics
        where ActiveKeyOf(image) is not null && image.FindTopic(topic) is not null && image.FindMirror(topic) is not { IsReadOnly: true }
        let resource = ConfigResource.Topic(topic)
        where !image.ConfigOf(resource).Keys.Any(
            static name => name is TopicConfigNames.MaxCompactionLagMs or TopicConfigNames.MinCompactionLagMs)
        select Change(
            image,
            resource,
            [Edit(TopicConfigNames.MinCompactionLagMs, "0"), Edit(TopicConfigNames.MaxCompactionLagMs, $"{MaxCompactionLagMs}")],
            []);

    private static string VoteOf(NodeId broker) => $"{Prefix}first:{broker}";

    private static ConfigEdit Edit(string name, string? value) =>
        new(name, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value);

    private static AlterConfigs Change(
        ClusterImage image, ConfigResource resource, ImmutableArray<ConfigEdit> edits, IEnumerable<string> premises)
    {
        var expected = edits.Select(static edit => edit.Name).Union(premises)
            .ToImmutableSortedDictionary(static name => name, name => image.ConfigOf(resource).GetValueOrDefault(name));
        return new([new(resource, edits, Replace: false) { Expected = expected }], ValidateOnly: false) { RespectsOwners = false };
    }

    private static IEnumerable<(ConfigResource Resource, string Name, string Value)> SecretSettings(ClusterImage image) =>
        from entry in image.Configs
        where entry.Key.Type == ConfigResourceType.Broker && entry.Key != BalancingLedger.Resource
        from setting in entry.Value
        where BrokerConfigs.IsSecret(setting.Key)
        select (entry.Key, setting.Key, setting.Value);
}
