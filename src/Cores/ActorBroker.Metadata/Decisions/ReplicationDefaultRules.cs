namespace ActorBroker.Metadata.Decisions;

/// <summary>Stores the <see cref="ReplicationDefaults"/> when the third broker of a new cluster registers.</summary>
internal static class ReplicationDefaultRules
{
    /// <param name="broker">The registering broker's settings; null from an earlier release.</param>
    public static void OnRegistered(Draft draft, ReplicationDefaults? controller, ReplicationDefaults? broker, bool isNewCluster)
    {
        if (controller is null || broker is null)
        {
            return;
        }

        if (isNewCluster)
        {
            draft.SetConfig(ClusterDefaults.Resource, ReplicationDefaults.Key, ReplicationDefaults.Pending);
        }

        var image = draft.Image;
        if (!ReplicationDefaults.IsPending(image) || image.Brokers.Count < ReplicationDefaults.Replicas)
        {
            return;
        }

        draft.SetConfig(ClusterDefaults.Resource, ReplicationDefaults.Key, $"{broker.ChosenFactor ?? ReplicationDefaults.Replicas}");

        // A topic from the time with two brokers would stop accepting writes whenever one of its replicas is down.
        var affectsTopics = image.Topics.Values.Any(
            topic => topic.Partitions[0].Replicas.Length > 1 && Inherits(ConfigResource.Topic(topic.Name)));
        if (controller.AcceptsMinInSync && broker.AcceptsMinInSync && Inherits(ConfigResource.AllBrokers) && !affectsTopics)
        {
            draft.SetConfig(ConfigResource.AllBrokers, PartitionRules.MinIsrConfig, $"{ReplicationDefaults.MinInSync}");
        }

        bool Inherits(ConfigResource resource) => !image.ConfigOf(resource).ContainsKey(PartitionRules.MinIsrConfig);
    }
}
