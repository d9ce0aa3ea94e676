using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Backup.Restoring;

/// <summary>Finds and deletes the topics that an interrupted restore has left.</summary>
internal static class UnfinishedRestore
{
    public static async Task<List<string>> ListAsync(BatchClient client, CancellationToken cancellation)
    {
        var (restoring, _, _) = await new RestoreClient(client).ListAsync(cancellation);
        var topics = (await client.Admin.ListTopicsAsync(cancellation: cancellation))
            .Select(static topic => ConfigResource.Topic(topic.Name));
        var names = restoring.Where(static topic => topic.IsLoading).Select(static topic => topic.Name).ToList();
        foreach (var chunk in topics.Chunk(100))
        {
            names.AddRange((await client.Admin.DescribeConfigsAsync(chunk, cancellation: cancellation))
                .Where(static topic => RenumberingRestore.IsUnfinished(topic.Entries)).Select(static topic => topic.Resource.Name));
        }

        return names;
    }

    public static async Task DeleteAsync(BatchClient client, IReadOnlyCollection<string> names, CancellationToken cancellation)
    {
        await UnprotectAsync(client, names, cancellation);
        foreach (var result in names.Count > 0 ? await client.Admin.DeleteTopicsAsync(names, cancellation) : [])
        {
            if (result.Error != ErrorCode.UnknownTopicOrPartition)
            {
                KafkaException.ThrowIf(result.Error, $"Failed to delete topic {result.Item}. {result.Message}");
            }
        }
    }

    /// <summary>Lifts the owners' protection from unfinished topics, and returns those that have such an owner.</summary>
    public static async Task<IEnumerable<string>> UnprotectAsync(
        BatchClient client, IEnumerable<string> names, CancellationToken cancellation)
    {
        var changes = (await TopicOwnership.ReadAsync(client.Admin, names, cancellation))
            .Where(static topic => topic.Value.Owner.NeedsProtection)
            .ToDictionary(
                static topic => ConfigResource.Topic(topic.Key), static IReadOnlyList<ConfigChange> (_) => [TopicOwnership.Override]);
        foreach (var result in await client.Admin.AlterConfigsAsync(changes, cancellation: cancellation))
        {
            KafkaException.ThrowIf(result.Error, $"Failed to configure topic {result.Item.Name}. {result.Message}");
        }

        return changes.Keys.Select(static topic => topic.Name);
    }
}
