using System.Collections.Immutable;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Records the owners of topics, and rejects the calls that would destroy what an owner stores.</summary>
internal static class OwnerRules
{
    public static bool IsOwnerSetting(string name) =>
        name is TopicOwner.Setting or TopicOwner.ProtectionSetting or LimitEntries.Creator or DeletionProtection.Setting;

    /// <summary>
    /// Returns why a setting must wait for an upgrade; null if it need not. A controller with 1.0.0 would delete the topic.
    /// </summary>
    public static string? LevelProblem(ClusterImage image, string name, string? value) =>
        name == DeletionProtection.Setting && IsTrue(value) && !UndeleteWindow.IsSupported(image)
            ? $"Cannot set {name} before the upgrade is finalized. Run actorbroker features finalize."
            : null;

    /// <summary>Returns why a value of an owner setting is invalid; null if it is valid.</summary>
    public static string? ProblemOf(string name, string? value) => name == TopicOwner.Setting
        ? TopicOwner.From(value) is { IsValid: true } ? null : $"Invalid value for {name}: expected an owner such as queue/%2F/orders."
        : name == LimitEntries.Creator
            ? value is null or "" || value.StartsWith("User:", StringComparison.Ordinal)
                ? $"Invalid value for {name}: expected a user's name without a type, such as alice." : null
        : bool.TryParse(value, out _) ? null : $"Invalid value for {name}: expected true or false.";

    /// <summary>Returns the rejection of a call on a protected topic; null if the call is allowed.</summary>
    public static Verdict? Check(ClusterImage image, ITopicCommand command, string topic, TopicCall call) =>
        command.RespectsOwners && image.ProtectorOf(topic) is { } owner
            ? new Verdict(MetadataError.PolicyViolation, owner.Explain(topic, call))
            : null;

    /// <summary>Returns the rejection of changes to a topic's settings. A change to a safe value is always allowed.</summary>
    public static Verdict? Check(ClusterImage image, ITopicCommand command, string topic, List<ConfigChanged> changes)
    {
        if (!command.RespectsOwners || image.ProtectorOf(topic) is not { } owner || changes.Exists(LiftsProtection))
        {
            return null;
        }

        var harmful = changes.Where(IsHarmful).Select(static change => change.Name).ToList();
        return harmful is [] ? null : new Verdict(
            MetadataError.PolicyViolation,
            $"Cannot change or remove {string.Join(", ", harmful)}. {owner.Explain(topic, TopicCall.Configure)}");

        bool IsHarmful(ConfigChanged change) => change.Name == TopicOwner.Setting
            ? change.Value != owner.Text
            : owner.SafeSettings.TryGetValue(change.Name, out var safe) && change.Value?.Trim() != safe;
    }

    /// <summary>Returns a new topic's settings, with its owner and the values that shield it from cluster-wide defaults.</summary>
    public static ImmutableSortedDictionary<string, string?> Complete(NewTopic topic, ITopicCommand command, Inventory services)
    {
        var owner = services.FindOwner(topic.Name) ?? TopicOwner.From(topic.Configs.GetValueOrDefault(TopicOwner.Setting))
            ?? (command.RespectsOwners && QueueTopicRules.HasQueueName(topic.Name) ? TopicOwner.None : null);
        return owner is null
            ? topic.Configs
            : topic.Configs.SetItem(TopicOwner.Setting, owner.Text).AddRange(
                owner.SafeSettings.Where(safe => !topic.Configs.ContainsKey(safe.Key))
                    .Select(static safe => new KeyValuePair<string, string?>(safe.Key, safe.Value)));
    }

    /// <summary>Moves an owner setting to the ledger, where earlier releases do not take it for an unknown topic setting.</summary>
    public static ConfigChanged ToStored(TopicId topic, ConfigChanged change) => change.Name switch
    {
        TopicOwner.Setting => new(BalancingLedger.Resource, TopicOwners.OwnerKey(topic), change.Value),
        LimitEntries.Creator => new(BalancingLedger.Resource, UserLimits.CreatorKey(topic), change.Value),
        DeletionProtection.Setting => new(BalancingLedger.Resource, TopicOwners.ProtectionKey(topic), IsTrue(change.Value) ? "true" : null),
        TopicOwner.ProtectionSetting =>
            new(BalancingLedger.Resource, TopicOwners.OverrideKey(topic), LiftsProtection(change) ? "true" : null),
        _ => change,
    };

    /// <summary>Applies an owner setting to an existing topic, and replaces the defaults that a protected topic inherits.</summary>
    public static void Apply(Draft draft, ConfigChanged change)
    {
        var topic = draft.Image.Topics[change.Resource.Name];
        var stored = ToStored(topic.Id, change);
        draft.SetConfig(stored.Resource, stored.Name, stored.Value);
        if (draft.Image.OwnerOf(topic.Name) is not { } owner || draft.Image.IsUnprotected(topic.Id))
        {
            return;
        }

        var own = draft.Image.ConfigOf(change.Resource);
        foreach (var (name, value) in owner.SafeSettings.Where(safe => !own.ContainsKey(safe.Key)))
        {
            draft.SetConfig(change.Resource, name, value);
        }
    }

    public static void OnDeleted(Draft draft, TopicId topic)
    {
        draft.SetConfig(BalancingLedger.Resource, TopicOwners.OwnerKey(topic), null);
        draft.SetConfig(BalancingLedger.Resource, TopicOwners.OverrideKey(topic), null);
        draft.SetConfig(BalancingLedger.Resource, UserLimits.CreatorKey(topic), null);
    }

    /// <summary>Adopts the services' topics that an earlier release created, and forgets the topics that it deleted.</summary>
    public static void Adopt(Draft draft, Inventory services)
    {
        foreach (var name in draft.Image.Topics.Keys.Order(StringComparer.Ordinal))
        {
            if (services.FindOwner(name) is { } owner && draft.Image.OwnerOf(name) is null)
            {
                Apply(draft, new ConfigChanged(ConfigResource.Topic(name), TopicOwner.Setting, owner.Text));
            }
        }

        foreach (var key in draft.Image.ConfigOf(BalancingLedger.Resource).Keys)
        {
            var split = key.IndexOf(':', StringComparison.Ordinal) + 1;
            if (key[..split] is TopicOwners.OwnerPrefix or TopicOwners.OverridePrefix && Guid.TryParse(key.AsSpan(split), out var id)
                && draft.Image.FindTopic(new TopicId(id)) is null)
            {
                OnDeleted(draft, new TopicId(id));
            }
        }
    }

    private static bool IsTrue(string? value) => bool.TryParse(value, out var isTrue) && isTrue;

    private static bool LiftsProtection(ConfigChanged change) =>
        change.Name == TopicOwner.ProtectionSetting && bool.TryParse(change.Value, out var isProtected) && !isProtected;
}
