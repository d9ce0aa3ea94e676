using ActorBroker.Client;
using LimitEntries = ActorBroker.Model.Configs.LimitEntries;

namespace ActorBroker.Backup;

/// <summary>Reads and assigns the users against whose limits topics count.</summary>
internal static class TopicCreators
{
    private const int TopicsPerRequest = 500;

    /// <summary>Returns the creators by topic, with null for none. Apache Kafka and release 0.5.0 report no topic.</summary>
    public static async Task<Dictionary<string, string?>> ReadAsync(
        KafkaAdmin admin, IEnumerable<string> topics, CancellationToken cancellation)
    {
        Dictionary<string, string?> creators = [];
        foreach (var resources in topics.Select(ConfigResource.Topic).Chunk(TopicsPerRequest))
        {
            foreach (var topic in await admin.DescribeConfigsAsync(resources, [LimitEntries.Creator], cancellation: cancellation))
            {
                if (topic.Entries.FirstOrDefault(static entry => entry.Name == LimitEntries.Creator) is { } creator)
                {
                    creators[topic.Resource.Name] = creator.Value is "" ? null : creator.Value;
                }
            }
        }

        return creators;
    }

    /// <summary>Changes the creators that differ. Returns the topics for which that was rejected, with the reason.</summary>
    public static async Task<List<(string Topic, string Reason)>> AssignAsync(
        KafkaAdmin admin, Dictionary<string, string> wanted, CancellationToken cancellation)
    {
        List<(string, string)> rejected = [];
        var current = await ReadAsync(admin, wanted.Keys, cancellation);
        foreach (var topics in current.Keys.Where(topic => current[topic] != wanted[topic]).Chunk(TopicsPerRequest))
        {
            var changes = topics.ToDictionary(
                ConfigResource.Topic,
                IReadOnlyList<ConfigChange> (topic) => [new(LimitEntries.Creator, ConfigOperation.Set, wanted[topic])]);
            rejected.AddRange(
                from result in await admin.AlterConfigsAsync(changes, validateOnly: false, cancellation)
                where result.Error != Protocol.ErrorCode.None
                select (result.Item.Name, result.Message ?? $"{result.Error}"));
        }

        return rejected;
    }
}
