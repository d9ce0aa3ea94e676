using ActorBroker.Client;
using ActorBroker.Model;
using LostPartitionsEntry = ActorBroker.Model.Configs.LostPartitionsEntry;

namespace ActorBroker.Diagnosis;

/// <summary>Finds recorded losses, and the partitions that are offline because a broker has lost their last complete copy.</summary>
internal static class LossChecks
{
    private const int MaxFindings = 10;

    public static async Task<IEnumerable<Finding>> OfRecordAsync(ClientOptions access, CancellationToken cancellation)
    {
        var open = (await LossLog.ReadAsync(access, cancellation)).Open.ToList();
        var findings = open.Take(MaxFindings).Select(static entry =>
            Finding.Warning(entry.Describe(), $"When you have dealt with it, run actorbroker losses acknowledge {entry.Id}"));
        return open.Count <= MaxFindings
            ? findings
            : findings.Append(
                Finding.Warning($"{open.Count - MaxFindings} more losses are recorded", "Run actorbroker losses to list them"));
    }

    public static async Task<List<(TopicPartition Partition, int Broker)>> ReadAsync(
        KafkaAdmin admin, IEnumerable<TopicDescription> topics, CancellationToken cancellation)
    {
        var offline = topics.Where(static topic => topic.Partitions.Any(static partition => partition.Leader < 0))
            .Select(static topic => ConfigResource.Topic(topic.Name));
        List<(TopicPartition, int)> found = [];
        foreach (var topic in await admin.DescribeConfigsAsync(offline, [LostPartitionsEntry.Name], cancellation: cancellation))
        {
            KafkaException.ThrowIf(topic.Error, $"Failed to read the settings of topic {topic.Resource.Name}.");
            found.AddRange(topic.Entries.SelectMany(static entry => LostPartitionsEntry.Parse(entry.Value))
                .Select(loss => (new TopicPartition(topic.Resource.Name, loss.Partition), loss.Broker)));
        }

        return found;
    }

    public static async Task<IEnumerable<Finding>> RunAsync(
        KafkaAdmin admin, IEnumerable<TopicDescription> topics, CancellationToken cancellation) =>
        from loss in await ReadAsync(admin, topics, cancellation)
        group loss.Partition by (loss.Partition.Topic, loss.Broker) into lost
        select Finding.Problem(
            $"broker {lost.Key.Broker} has lost the only complete copy of {string.Join(", ", lost)}",
            "Restart the broker with its previous volume, or restore the topic from a backup. To continue without the "
            + $"records, run actorbroker elect --election-type unclean --lost --topic {lost.Key.Topic} instead")
            with
        { Topic = lost.Key.Topic, Rank = FindingRank.Cause };
}
