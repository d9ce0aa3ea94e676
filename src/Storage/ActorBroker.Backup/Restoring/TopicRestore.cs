using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Backup.Restoring;

/// <summary>A saved topic, the state of its target, and the settings that the target gets.</summary>
internal sealed class TopicRestore(SavedTopic saved, string name, IReadOnlyList<SavedLog> logs)
{
    public SavedTopic Saved => saved;

    public string Name => name;

    public IReadOnlyList<SavedLog> Logs { get; set; } = logs;

    public IEnumerable<TopicPartition> Partitions => Logs.Select((_, index) => new TopicPartition(name, index));

    /// <summary>Gets or sets the target before this run; null if it did not exist.</summary>
    public ExistingTopic? Existing { get; set; }

    /// <summary>Gets or sets the state that a restore with preserved offsets has left in the target.</summary>
    public RestoringTopic? Progress { get; set; }

    /// <summary>Gets or sets the link that the topic is a mirror of after the restore; null if it becomes writable.</summary>
    public SavedLink? Link { get; set; }

    /// <summary>Gets or sets whether a service of the target is dormant until this topic is writable.</summary>
    public bool IsServiceState { get; set; }

    /// <summary>Gets or sets whether the topic's records make a service of the target run work, such as connectors.</summary>
    public bool DefinesWork { get; set; }

    /// <summary>Gets or sets whether an interrupted restore has loaded the records and the group offsets.</summary>
    public bool IsLoaded { get; set; }

    public int ReplicationFactor { get; set; }

    public Dictionary<string, string?> Settings { get; } = [];

    /// <summary>Gets or sets the number of committed records that the target had before this run.</summary>
    public long AlreadyRestored { get; set; }

    public static ConfigChange[] ToChanges(IEnumerable<KeyValuePair<string, string?>> values) =>
        [.. values.Select(
            static one => new ConfigChange(one.Key, one.Value is null ? ConfigOperation.Delete : ConfigOperation.Set, one.Value))];

    /// <summary>
    /// Identifies the batches that a restore loads. A later run of the backup has the same fingerprint as long as it only adds files.
    /// </summary>
    /// <param name="includesDeleted">See <see cref="RestoreRequest.IncludesDeleted"/>.</param>
    public string Fingerprint(bool includesDeleted)
    {
        var files = Logs.Select(static log => log.Saved.Files is [var first, ..] ? first.Id : Guid.Empty);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{saved.TopicId} {includesDeleted} {string.Join(' ', files)}"));
        return $"{saved.Name}/{saved.Generation}/{Convert.ToHexStringLower(hash, 0, 8)}";
    }

    public string? Setting(string key) => Settings.GetValueOrDefault(key) ?? saved.Setting(key);

    public long? Number(string key) => long.TryParse(Setting(key), CultureInfo.InvariantCulture, out var value) ? value : null;

    /// <summary>Creates the topic with these settings, or applies them to the existing topic.</summary>
    public async Task ApplyAsync(KafkaAdmin admin, Dictionary<string, string?> values, bool validateOnly, CancellationToken cancellation)
    {
        if (Existing is null)
        {
            var topic = new NewTopic(name, Logs.Count, (short)ReplicationFactor) { Configs = values };
            var created = (await admin.CreateTopicsAsync([topic], validateOnly, cancellation))[0];
            KafkaException.ThrowIf(created.Error, $"Failed to create topic {name}. {created.Message}");
            return;
        }

        // The target is empty, or has only what an interrupted restore has written.
        var all = Existing.Ownership is { IsProtected: true } ? [.. ToChanges(values), TopicOwnership.Override] : ToChanges(values);
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [ConfigResource.Topic(name)] = all };
        var altered = (await admin.AlterConfigsAsync(changes, validateOnly, cancellation))[0];
        KafkaException.ThrowIf(altered.Error, $"Failed to configure topic {name}. {altered.Message}");
    }
}

/// <param name="Ends">The high watermarks by partition.</param>
internal sealed record ExistingTopic(TopicDescription Description, IReadOnlyList<ConfigEntry> Configs, IReadOnlyList<long> Ends)
{
    public bool IsWritten => Ends.Any(static end => end > 0);

    public TopicOwnership? Ownership => TopicOwnership.From(Configs);
}
