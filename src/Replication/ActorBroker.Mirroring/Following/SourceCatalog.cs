using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Mirroring.Following;

/// <summary>Reads the topics and topic settings of a link's source cluster.</summary>
internal sealed class SourceCatalog(ClusterClient source, string clusterId)
{
    /// <summary>Gets the function that changes a source topic's settings for its mirror.</summary>
    public Func<FollowedTopic, SourceSetting[], SourceSetting[]> Adapt { get; init; } = static (_, settings) => settings;

    /// <summary>Returns the brokers and all topics that the link may describe.</summary>
    /// <exception cref="KafkaException">The source is unavailable, or is not the cluster that the link was created for.</exception>
    public async Task<ClusterSnapshot> LoadAsync(CancellationToken cancellation)
    {
        // The client learns the brokers from this, so that the link outlives its bootstrap servers.
        await source.RetryAsync(source.RefreshAsync, cancellation).ConfigureAwait(false);
        var response = await source.AtAnyAsync<MetadataResponse>(new MetadataRequest { Topics = null }, cancellation).ConfigureAwait(false);
        return response.ClusterId == clusterId
            ? ClusterSnapshot.From(response)
            : throw new KafkaException(
                ErrorCode.InconsistentClusterId, $"the source is cluster {response.ClusterId}, not {clusterId}. Check the link's --source");
    }

    /// <summary>Returns the settings of each topic by source name, and adds a warning for each topic that it omits.</summary>
    public async Task<Dictionary<string, SourceSetting[]>> LoadSettingsAsync(
        IReadOnlyCollection<FollowedTopic> topics, List<string> warnings, CancellationToken cancellation)
    {
        var request = new DescribeConfigsRequest
        {
            Resources = [.. topics.Select(static topic => new DescribeConfigsRequest.DescribeConfigsResource
            {
                ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = topic.Source.Name, ConfigurationKeys = null,
            })],
        };
        var response = await source.AtAnyAsync<DescribeConfigsResponse>(request, cancellation).ConfigureAwait(false);
        warnings.AddRange(response.Results.Where(static result => result.ErrorCode != ErrorCode.None).Select(static result =>
            $"Failed to read the settings of the source topic {result.ResourceName}: {result.ErrorCode.Message()}. "
            + "The link needs DescribeConfigs on the topic to create or update its mirror."));
        var settings = response.Results.Where(static result => result.ErrorCode == ErrorCode.None).ToDictionary(
            static result => result.ResourceName,
            static result => result.Configs.Where(static config => config.Value is not null)
                .Select(static config => new SourceSetting(
                    config.Name, config.Value!, config.ConfigSource == (sbyte)ConfigSource.TopicConfig))
                .ToArray());
        return topics.Where(topic => settings.ContainsKey(topic.Source.Name)).DistinctBy(static topic => topic.Source.Name)
            .ToDictionary(static topic => topic.Source.Name, topic => Adapt(topic, settings[topic.Source.Name]));
    }

    /// <summary>Returns the log start offsets of the partitions whose leaders respond in time.</summary>
    public Task<Dictionary<TopicPartition, long>> LoadStartsAsync(
        IEnumerable<TopicPartition> partitions, int timeoutMs, CancellationToken cancellation) =>
        LoadOffsetsAsync(partitions, OffsetSpec.Earliest, timeoutMs, cancellation);

    /// <summary>Returns an offset of each partition whose leader responds in time.</summary>
    public async Task<Dictionary<TopicPartition, long>> LoadOffsetsAsync(
        IEnumerable<TopicPartition> partitions, OffsetSpec spec, int timeoutMs, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeoutMs);
        var specs = partitions.ToDictionary(static partition => partition, _ => spec);
        var found = new List<OffsetListing>();
        try
        {
            await OffsetLookup.ListAsync(source, specs, readCommitted: false, deadline.Token, found.Add).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // An offline partition must not hold up other topics.
        }

        return found.Where(static start => start.Error == ErrorCode.None)
            .ToDictionary(static start => start.Partition, static start => start.Offset);
    }

    /// <summary>Returns the source's topics that mirror the given cluster; none if the source cannot or may not report them.</summary>
    public async Task<HashSet<string>> LoadMirrorsOfAsync(
        string localClusterId, Func<Guid, bool> isLocalTopic, CancellationToken cancellation)
    {
        var admin = new ClusterLinkAdmin(source);
        try
        {
            var links = await admin.IsSupportedAsync(cancellation).ConfigureAwait(false)
                ? await admin.ListAsync(cancellation).ConfigureAwait(false)
                : [];

            // Clusters that were formatted with the same voters have the same id, so a topic id must match too.
            // One match covers the whole link, so that a topic that was deleted here does not come back.
            return [.. links.Where(link => link.SourceClusterId == localClusterId)
                .Where(link => link.Topics.Any(topic => isLocalTopic(topic.SourceTopicId))).SelectMany(static link => link.Topics)
                .Where(static topic => topic.State != MirrorStateNames.Writable).Select(static topic => topic.Name)];
        }
        catch (KafkaException error) when (error.Error is ErrorCode.ClusterAuthorizationFailed or ErrorCode.UnsupportedVersion)
        {
            return [];
        }
    }
}
