using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Topics;

/// <summary>The actions of <c>topics</c> that list, undelete, purge and protect.</summary>
/// <param name="id">The value of <c>--topic-id</c>.</param>
internal sealed class DeletedTopicActions(CommandContext context, KafkaAdmin admin, string? id, CancellationToken cancellation)
{
    private readonly Guid? topicId = id is null ? null
        : TopicId.TryParse(id, out var parsed) ? parsed.Value
        : throw CommandException.Usage($"--topic-id: expected an id as in topics list --deleted, found \"{id}\".");

    public async Task ListAsync(Func<string, bool> matches)
    {
        var topics = (await admin.Deletions.ListAsync(cancellation))
            .Where(topic => matches(topic.Name) && (topicId ?? topic.TopicId) == topic.TopicId).ToList();
        if (context.IsJson)
        {
            context.Json(topics.Select(static topic => new
            {
                Topic = topic.Name,
                Id = $"{new TopicId(topic.TopicId)}",
                topic.Partitions,
                DeletedAt = Text(topic.DeletedAt),
                ExpiresAt = Text(topic.ExpiresAt),
                topic.OfflinePartitions,
            }));
        }
        else if (topics.Count == 0)
        {
            context.Line("No deleted topics can return.");
        }
        else
        {
            context.Table(["TOPIC", "TOPIC-ID", "PARTITIONS", "OFFLINE", "DELETED", "EXPIRES"], topics.Select(static topic => new[]
            {
                topic.Name, $"{new TopicId(topic.TopicId)}", $"{topic.Partitions}", $"{topic.OfflinePartitions.Count}",
                Text(topic.DeletedAt), Text(topic.ExpiresAt),
            }));
        }
    }

    public async Task UndeleteAsync(string name, string? newName, bool allowOffline)
    {
        Guid returned;
        try
        {
            returned = await admin.Deletions.UndeleteAsync(name, newName, topicId, allowOffline, cancellation);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.TopicAlreadyExists)
        {
            throw new CommandException(
                $"cannot undelete {name}: a topic named {newName ?? name} exists. Choose another name with --as, or delete that topic. "
                + "Producers, consumers and sink connectors that are still running may create it again.");
        }

        var offline = allowOffline
            ? (await admin.DescribeTopicsAsync([newName ?? name], cancellation))[0].Partitions.Where(static one => one.Leader < 0).ToList()
            : [];
        if (offline.Count > 0)
        {
            context.Warn(
                $"partition(s) {string.Join(", ", offline.Select(static one => one.Partition))} are offline. Run actorbroker doctor.");
        }

        if (context.IsJson)
        {
            context.Json(new { Topic = newName ?? name, Id = $"{new TopicId(returned)}" });
        }
        else
        {
            context.Line(newName is null ? $"Undeleted topic {name}." : $"Undeleted topic {name} as {newName}.");
        }
    }

    /// <summary>Destroys existing and deleted topics, and returns their names.</summary>
    /// <param name="existing">The existing topics that match.</param>
    /// <param name="literal">The name that the user gave. It finds deleted topics without the permission to list them.</param>
    public async Task<List<string>> PurgeAsync(string[] existing, Func<string, bool> matches, string? literal, bool isSure)
    {
        var deleted = (await admin.Deletions.TryListAsync(cancellation))
            .Where(topic => topicId is null ? matches(topic.Name) : topic.TopicId == topicId).ToList();
        var names = existing.Union(deleted.Select(static topic => topic.Name)).ToList();
        names.AddRange(names.Count == 0 && literal is not null ? [literal] : []);
        if (names.Count > 0)
        {
            await context.ConfirmDeletionAsync($"Destroy {string.Join(", ", names)} permanently?", isSure, PreviewAsync, cancellation);
        }

        List<string> purged = [];
        foreach (var name in names)
        {
            if (await TryPurgeAsync(name, existing.Contains(name)))
            {
                purged.Add(name);
                if (!context.IsJson)
                {
                    context.Line($"Purged topic {name}.");
                }
            }
        }

        return purged;

        async Task<List<string>> PreviewAsync() =>
        [
            .. existing.Length == 0 ? [] : await new DeletionPreview(admin, cancellation).OfTopicsAsync(existing),
            .. deleted.Select(static topic => $"The topic {topic.Name} that was deleted at {Text(topic.DeletedAt)} can no longer return."),
        ];
    }

    public async Task ProtectAsync(string[] names, bool isProtected)
    {
        foreach (var name in names)
        {
            await admin.Deletions.SetProtectionAsync(name, isProtected, cancellation);
            if (!context.IsJson)
            {
                context.Line(isProtected ? $"Protected topic {name} against deletion." : $"Topic {name} can be deleted again.");
            }
        }

        if (context.IsJson)
        {
            context.Json(names.Select(name => new { Topic = name, DeletionProtection = isProtected }));
        }
    }

    private static string Text(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private async Task<bool> TryPurgeAsync(string name, bool exists)
    {
        try
        {
            return await admin.Deletions.PurgeAsync(name, topicId, cancellation) > 0;
        }
        catch (KafkaException error) when (error.Error == ErrorCode.UnknownTopicOrPartition)
        {
            return exists;
        }
        catch (KafkaException error) when (error.Error == ErrorCode.UnsupportedVersion)
        {
            // Kafka and earlier releases destroy every topic that is deleted.
            foreach (var result in exists ? await admin.DeleteTopicsAsync([name], cancellation) : [])
            {
                result.ThrowIfFailed();
            }

            return exists;
        }
    }
}
