using System.Collections.Immutable;
using ActorBroker.Model.Security;

namespace ActorBroker.Connect.State;

/// <summary>The offsets of the latest restart requests. A unit restarts when one changes, so a replay restarts nothing.</summary>
internal readonly record struct RestartMarks(long Always, long IfFailed)
{
    public RestartMarks With(long offset, bool onlyFailed) => onlyFailed ? this with { IfFailed = offset } : this with { Always = offset };
}

/// <summary>Everything that the config topic records about one connector. Versions are offsets, or -1 for none.</summary>
internal sealed record StoredConnector(string Name)
{
    /// <summary>Gets the settings as they were submitted, with their placeholders.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Gets why <see cref="Settings"/> has only the connector's class and topics; null if it is complete.</summary>
    public string? DecryptionError { get; init; }

    public long Version { get; init; } = -1;

    /// <summary>Gets the user who saved the settings; null if a Java worker did.</summary>
    public ConnectorOwner? Owner { get; init; }

    public TargetState Target { get; init; }

    public long TargetVersion { get; init; } = -1;

    public IReadOnlyList<IReadOnlyDictionary<string, string>> Tasks { get; init; } = [];

    /// <summary>Gets the version of the tasks; -1 if a Java worker generated them, or if some are missing.</summary>
    public long TasksVersion { get; init; } = -1;

    public ImmutableDictionary<int, IReadOnlyDictionary<string, string>> UncommittedTasks { get; init; } = [];

    /// <summary>Gets the latest record of every task id, including the tasks that no longer exist.</summary>
    public ImmutableDictionary<int, IReadOnlyDictionary<string, string>> TaskRecords { get; init; } = [];

    /// <summary>Gets the number of transactional ids that may be in use (KIP-618). It survives a deletion.</summary>
    public int ProducerCount { get; init; }

    public long FencingVersion { get; init; } = -1;

    public RestartMarks Restarts { get; init; }

    public RestartMarks TaskRestarts { get; init; }

    /// <summary>Gets the offset of the latest record that starts the failed tasks again.</summary>
    public long StartVersion => Math.Max(Math.Max(Version, TasksVersion), Math.Max(TaskRestarts.Always, TaskRestarts.IfFailed));

    public string ClassName => Settings.GetValueOrDefault("connector.class", "").Trim();

    /// <summary>Gets whether the tasks were generated from the current settings.</summary>
    public bool HasCurrentTasks => TasksVersion > Version;

    /// <summary>Gets whether the producers of all earlier tasks have been fenced.</summary>
    public bool IsFenced => FencingVersion > TasksVersion;

    /// <exception cref="EncryptionException">The settings cannot be decrypted.</exception>
    public IReadOnlyDictionary<string, string> RequireSettings() =>
        DecryptionError is null ? Settings : throw new EncryptionException(DecryptionError);

    public static bool AreEqual(IReadOnlyDictionary<string, string> left, IReadOnlyDictionary<string, string> right) =>
        left.Count == right.Count && left.All(setting => right.GetValueOrDefault(setting.Key) == setting.Value);
}
