using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Security;

namespace ActorBroker.Backup;

/// <summary>What a backup has besides topics, users and ACLs. Property names are part of the format in docs/formats/backup.md.</summary>
/// <param name="SkippedTopics">The cluster's topics that the last run did not copy.</param>
internal sealed record SavedCluster(
    IReadOnlyList<SavedLink> Links, IReadOnlyList<QuotaDescription> Quotas, IReadOnlyList<SavedSettings> Settings,
    IReadOnlyList<string> SkippedTopics)
{
    /// <summary>Gets the services and their topics; null if the principal could not read them.</summary>
    public Inventory? Inventory { get; init; }

    /// <summary>Gets how the secrets in the saved topics are stored; null if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<StoredSecrets>? Secrets { get; init; }
}

/// <param name="Settings">The value of a secret is null, because no broker returns it.</param>
/// <param name="Mirrors">The topics that were not writable.</param>
internal sealed record SavedLink(
    string Name, string SourceClusterId, IReadOnlyDictionary<string, string?> Settings, IReadOnlyList<SavedMirror> Mirrors);

internal sealed record SavedMirror(string Topic, string SourceTopic, Guid SourceTopicId);

/// <summary>The dynamic settings of a group, of a subscription to client metrics, or of all brokers.</summary>
internal sealed record SavedSettings(ConfigResourceType Type, string Name, IReadOnlyDictionary<string, string> Values)
{
    [JsonIgnore]
    public ConfigResource Resource => new(Type, Name);

    /// <summary>Returns the entries that were set at run time on the described resource itself.</summary>
    public static IEnumerable<ConfigEntry> OverridesOf(ConfigDescription described) => described.Entries.Where(entry =>
        entry.Source == described.Resource switch
        {
            { Type: ConfigResourceType.Group } => ConfigSource.GroupConfig,
            { Type: ConfigResourceType.ClientMetrics } => ConfigSource.ClientMetricsConfig,
            { Name: "" } => ConfigSource.DynamicDefaultBrokerConfig,
            _ => ConfigSource.DynamicBrokerConfig,
        });

    public override string ToString() => Type switch
    {
        ConfigResourceType.Group => $"group {Name}",
        ConfigResourceType.ClientMetrics => $"client metrics subscription {Name}",
        _ => Name == "" ? "all brokers" : $"broker {Name}",
    };
}

/// <summary>Consecutive records of a share group with the same state and delivery count, as in Kafka's share state.</summary>
internal sealed record SavedDeliveries(long First, long Last, sbyte State, short Count);
