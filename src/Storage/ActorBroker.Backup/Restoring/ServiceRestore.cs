using System.Security.Cryptography;
using System.Text;
using ActorBroker.Model.Inventories;
using ActorBroker.Records;

namespace ActorBroker.Backup.Restoring;

/// <summary>Decides how the services' topics come back, from the inventories of the source and the target.</summary>
/// <param name="target">The target's services; null if it has none, or the principal may not read them.</param>
internal sealed class ServiceRestore(IBackupReader backup, RestoreReport report, RestoreRequest request, Inventory? target)
{
    private readonly Inventory source = backup.Manifest.Cluster?.Inventory ?? target ?? BatchClient.DefaultInventory;

    /// <summary>Returns the service of the target that stores its state in a topic; null if there is none.</summary>
    public string? OwnerOf(string topic) => (target ?? source).OwnedTopics()
        .Where(owned => owned.Topic.IsState && owned.Topic.Name == topic).Select(static owned => owned.Owner.Name).FirstOrDefault();

    /// <summary>Returns whether the target's services own a topic.</summary>
    public bool Owns(string topic) => (target ?? source).FindOwned(topic) is not null;

    /// <summary>Removes the logs that the target writes itself, and names state that the target's services will not find.</summary>
    public void Select(List<TopicRestore> topics)
    {
        foreach (var topic in topics.ToList())
        {
            topic.IsServiceState = OwnerOf(topic.Name) is not null;
            var (owner, resource) = (target ?? source).OwnedTopics().FirstOrDefault(owned => owned.Topic.Name == topic.Name);
            topic.DefinesWork = resource is { IsPrivileged: true };

            // A service without state is never dormant, so it could not write while its topic is restored.
            if (resource is { IsState: false } && !request.IsExplicit && topic.Progress is null
                && (topic.Existing is { IsWritten: true } existing && !RenumberingRestore.IsUnfinished(existing.Configs)
                    || (target is not null && !owner.Resources.Any(static one => one.IsState))))
            {
                topics.Remove(topic);
                report.Omit($"Topic {topic.Name} is not restored, because this cluster's {owner.Name} service writes to it. "
                    + $"To read it, restore it with --topic {topic.Saved.Name} --as NAME.");
            }
            else if (!topic.IsServiceState && source.OwnedTopics().FirstOrDefault(owned => owned.Topic.Name == topic.Saved.Name)
                is (var service, { IsState: true } state))
            {
                var warning =
                    $"The {service.Name} service will not use topic {topic.Name}, because {state.Setting} does not name it in this cluster."
                    + (state.Secrets is null ? "" : " The topic contains secrets, and wildcard ACLs cover it.");
                (request.NewName is null ? (Action<string>)report.Omit : report.Warn)(warning);
            }
        }
    }

    /// <summary>Stops the connectors and queries whose input, state or offsets do not come back as they were.</summary>
    public async Task StopDependentsAsync(List<TopicRestore> topics, CancellationToken cancellation)
    {
        var manifest = backup.Manifest;
        var missing = manifest.Topics.Select(static topic => topic.Name).Except(request.Topics).Union(manifest.Cluster?.SkippedTopics ?? [])
            .ToList();

        // Queues deliver messages again without their positions, and MQTT sessions skip and count what is missing.
        var workers = source.OwnedTopics()
            .Where(static owned => owned.Topic.IsPrivileged && owned.Owner.Name is not (Inventory.Queues or Inventory.Mqtt));
        foreach (var (service, resource) in workers)
        {
            // A mirror must stay an exact copy, and its service stays dormant.
            if (topics.Find(topic => topic.Saved.Name == resource.Name && topic.Link is null) is not { } topic
                || (request.NewName is not null && !topic.IsServiceState))
            {
                continue;
            }

            var needed = source.OwnedTopics()
                .Where(owned => owned.Topic.IsState && (owned.Owner == service || owned.Owner.Name == Inventory.Registry));
            var common = !report.OffsetsPreserved ? "offsets are renumbered"
                : !request.Includes(RestoreParts.Groups) ? "group offsets are not restored"
                : manifest.IsConsistent == false ? "the backup may have only a part of some transactions"
                : manifest.Cluster?.Links.Any(link => link.Mirrors.Any(mirror => mirror.Topic == resource.Name)) == true
                    ? "it belongs to the source of a link"
                : ReasonFor(name => needed.Any(owned => owned.Topic.Name == name));
            if ((common is not null || missing.Count > 0)
                && !await TryStopAsync(service.Name, topic, uses => common ?? ReasonFor(uses), cancellation))
            {
                topics.Remove(topic);
                report.Omit($"Topic {topic.Name} is not restored, because this release cannot stop the work of the {service.Name} service, "
                    + $"and {common ?? ReasonFor(static _ => true)}.");
            }
        }

        string? ReasonFor(Func<string, bool> uses) =>
            missing.FirstOrDefault(uses) is { } name ? $"topic {name} is not restored with it" : null;
    }

    /// <summary>Reports MQTT sessions that come back without the records that their offsets refer to.</summary>
    public void WarnAboutMqtt(List<TopicRestore> topics)
    {
        var manifest = backup.Manifest;
        var existed = manifest.Topics.Select(static topic => topic.Name).Union(manifest.Cluster?.SkippedTopics ?? []).ToHashSet();
        var used = MqttInputs.Of(target).Select(static one => one.Input).ToList();
        foreach (var (_, input) in MqttInputs.Of(source).Where(one => IsRestored(one.State) && existed.Contains(one.Input)))
        {
            var reason = !IsRestored(input) ? "it is not restored with them"
                : !report.OffsetsPreserved ? "offsets are renumbered"
                : used is not [] && !used.Contains(input) ? "this cluster's mqtt.topic and mqtt.rules do not name it"
                : null;
            if (reason is not null)
            {
                report.Omit($"MQTT sessions lose their waiting messages in topic {input}, because {reason}.");
            }
        }

        bool IsRestored(string name) => topics.Exists(topic => topic.Saved.Name == name && topic.Name == name);
    }

    /// <summary>Warns if records come back without the registry that their schema ids refer to.</summary>
    public async Task WarnAboutSchemasAsync(BatchClient client, List<TopicRestore> topics, CancellationToken cancellation)
    {
        var manifest = backup.Manifest;
        var name = source.OwnedTopics().First(static owned => owned.Owner.Name == Inventory.Registry).Topic.Name;
        var saved = manifest.Newest(name);
        var hasSchemas = saved?.AllFiles().Any() ?? manifest.Cluster?.SkippedTopics.Contains(name) == true;
        if (!hasSchemas || topics is [] || topics.Exists(topic => topic.Saved.Name == name))
        {
            return;
        }

        var isSameRegistry = saved is null
            ? (await client.Admin.DescribeClusterAsync(cancellation)).ClusterId == manifest.ClusterId
            : (await client.Admin.ListTopicsAsync(cancellation: cancellation)).Any(topic => topic.TopicId == saved.TopicId);
        if (!isSameRegistry)
        {
            report.Omit($"The source's schemas (topic {name}) are not restored. Records keep their schema ids, so a registry with "
                + "other schemas decodes them wrongly. If this cluster has its own, restore the whole backup into an empty cluster and "
                + "copy the topics with a cluster link, which keeps both registries apart.");
        }
    }

    private static async Task<List<DefinitionRecord>> ReadAsync(SavedLog log, CancellationToken cancellation)
    {
        var records = new List<DefinitionRecord>();
        await log.ScanAsync(decode: true, static _ => { }, cancellation);
        await foreach (var batch in log.ReadCommittedAsync(cancellation))
        {
            log.Visit(batch, record =>
            {
                var headers = new List<RecordHeader>();
                foreach (var header in record.Headers)
                {
                    headers.Add(new(
                        Encoding.UTF8.GetString(header.Key), header.Value.HasValue ? header.Value.ToArray() : (ReadOnlyMemory<byte>?)null));
                }

                records.Add(new(record.Timestamp, record.Key.ToArray(), record.Value.ToArray(), [.. headers]));
            });
        }

        return records;
    }

    private async Task<bool> TryStopAsync(string service, TopicRestore topic, StopRule rule, CancellationToken cancellation)
    {
        if (topic.Logs is not [var log]
            || ServiceDefinitions.Stop(service, await ReadAsync(log, cancellation), rule) is not var (records, stopped))
        {
            return false;
        }

        foreach (var (name, reason) in stopped)
        {
            report.Stopped.Add(name);
            report.Warn($"The {name} comes back stopped, because {reason}. Check its position and its output before you resume it.");
        }

        if (stopped.Count > 0 || !report.OffsetsPreserved)
        {
            topic.Logs = [RewrittenBackup.ToLog(backup, records)];
        }

        return true;
    }

    /// <summary>Serves rewritten records in place of a partition's files. The services do not store offsets of these topics.</summary>
    private sealed class RewrittenBackup(IBackupReader original, List<ReadOnlyMemory<byte>> batches) : IBackupReader
    {
        public string Location => original.Location;

        public bool IsRemote => false;

        public BackupManifest Manifest => original.Manifest;

        public IReadOnlyList<MissingRange> Missing => [];

        public static SavedLog ToLog(IBackupReader original, List<DefinitionRecord> records)
        {
            var batches = new List<ReadOnlyMemory<byte>>();
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            using var builder = new RecordBatchBuilder();
            foreach (var record in records)
            {
                builder.Reset(new() { BaseOffset = batches.Count });
                builder.Append(record.Timestamp, record.Key, record.Value, record.Headers);
                batches.Add(builder.BuildArray());
                hash.AppendData(batches[^1].Span);
            }

            var file = new SavedFile(
                new Guid(hash.GetCurrentHash().AsSpan(0, 16)), 0, batches.Count, -1, batches.Sum(static batch => (long)batch.Length), "");
            return new SavedLog(new RewrittenBackup(original, batches), new(0, default, [file], []), 0);
        }

        public string NameOf(SavedFile file) => Location;

        public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, CancellationToken cancellation) =>
            batches.ToAsyncEnumerable();

        public Task RecordRebuildAsync(BatchClient client, CancellationToken cancellation) =>
            original.RecordRebuildAsync(client, cancellation);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
