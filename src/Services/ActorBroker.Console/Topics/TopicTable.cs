using ActorBroker.Client;
using ActorBroker.WebConsole.Cluster;

namespace ActorBroker.WebConsole.Topics;

/// <summary>Makes the list of topics of a picture of the cluster.</summary>
internal static class TopicTable
{
    /// <param name="traffic">Of all topics, also those that the picture leaves out; null for not known yet.</param>
    public static IReadOnlyList<TopicRow> Of(ClusterPicture picture, Traffic? traffic, Func<TopicDescription, bool> isInternal)
    {
        var worst = WorstLags(picture.Groups ?? []);
        return [.. picture.Topics.Select(topic =>
        {
            var figures = traffic?.Topics.GetValueOrDefault(topic.Name);
            var settings = picture.Settings?.GetValueOrDefault(topic.Name);
            return new TopicRow(
                topic.Name,
                isInternal(topic),
                topic.Partitions.Count,
                topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count,
                figures?.SizeBytes,
                figures?.RecordsIn,
                figures?.BytesIn,
                settings?.RetentionMs,
                settings?.RetentionBytes,
                settings?.CleanupPolicy ?? "",
                worst.GetValueOrDefault(topic.Name),
                Problems(topic, settings?.MinInsyncReplicas ?? 1));
        })];
    }

    private static Dictionary<string, WorstLag> WorstLags(IReadOnlyList<GroupLag> groups)
    {
        var worst = new Dictionary<string, WorstLag>();
        foreach (var group in groups)
        {
            foreach (var (topic, lag) in group.Lag)
            {
                if (!worst.TryGetValue(topic, out var known) || lag > known.Lag)
                {
                    worst[topic] = new WorstLag(group.Group.Description.GroupId, lag);
                }
            }
        }

        return worst;
    }

    internal static IReadOnlyList<string> Problems(TopicDescription topic, int minInsyncReplicas)
    {
        var (leaderless, unwritable, lacking) = (0, 0, 0);
        foreach (var partition in topic.Partitions)
        {
            if (partition.Leader < 0)
            {
                leaderless++;
            }
            else if (partition.Isr.Count < partition.Replicas.Count)
            {
                lacking++;
                unwritable += partition.Isr.Count < Math.Min(minInsyncReplicas, partition.Replicas.Count) ? 1 : 0;
            }
        }

        return leaderless + lacking == 0 ? [] :
        [
            .. Count(leaderless, "has no leader", "have no leader"),
            .. Count(unwritable, "is under min ISR", "are under min ISR"),
            .. Count(lacking, "is under-replicated", "are under-replicated"),
        ];

        static IEnumerable<string> Count(int partitions, string one, string several) => partitions switch
        {
            0 => [],
            1 => [$"1 partition {one}"],
            _ => [$"{partitions} partitions {several}"],
        };
    }
}
