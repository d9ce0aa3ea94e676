namespace ActorBroker.Model.Options;

/// <summary>What is set on a node, and what a restart would make of it: its files may have changed since it started.</summary>
/// <param name="Settings">Those that are not at their defaults, now or after a restart.</param>
/// <param name="Problems">Why the node would not start again; empty when it would.</param>
public sealed record SettingsReport(IReadOnlyList<SettingReport> Settings, IReadOnlyList<string> Problems);

/// <summary>A setting by its key, as <c>actorbroker.topics.num-partitions</c>. Secrets are not shown.</summary>
/// <param name="Now">With which the node was started.</param>
/// <param name="Next">With which it would start now.</param>
/// <param name="Place">Where the latter is written; null where it is the default.</param>
public sealed record SettingReport(string Name, string Default, string Now, string Next, string? Place)
{
    /// <summary>Whether a restart changes it, be it a secret that looks the same.</summary>
    public bool IsChanged { get; init; }

    /// <summary>Kafka's name for it; null for none.</summary>
    public string? Kafka { get; init; }
}
