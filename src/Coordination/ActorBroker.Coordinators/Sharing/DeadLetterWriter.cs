using ActorBroker.Coordination.Sharing;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>How far dead letters have reached their topic.</summary>
/// <param name="Last">The last offset that has; unknown when none did, and all is to be tried again.</param>
/// <param name="Problem">What is in the way, for people; null when it passes by itself.</param>
internal readonly record struct DeadLettersWritten(Offset Last, string? Problem = null);

/// <summary>
/// Writes what share groups give up into their dead-letter topics (KIP-1191), on whichever nodes lead them. A record may be there twice when a leader moves meanwhile, but none is missing.
/// </summary>
/// <param name="topicDefaults">Settings of topics that do not set them themselves.</param>
/// <param name="createTopic">Creates a dead-letter topic.</param>
internal sealed class DeadLetterWriter(
    ClusterState cluster, LeaderAppends appends, IReadOnlyDictionary<string, string> topicDefaults, Func<string, Task> createTopic, TimeProvider time)
{
    /// <summary>Of the source that is read at once; a larger batch is read whole.</summary>
    private const int ReadBytes = 1024 * 1024;

    private static readonly DeadLettersWritten Failed = new(Offset.Unknown);

    public DeadLetterMetrics Metrics { get; } = new(cluster);

    /// <summary>Writes the first of the records, as many as make a batch.</summary>
    /// <param name="config">Null when the group has no such topic any more: then there is nothing to write.</param>
    public async Task<DeadLettersWritten> WriteAsync(string groupId, Partition source, DeadLetters letters, DeadLetterConfig? config)
    {
        if (config is null || config.Topic == source.Id.Topic)
        {
            return new DeadLettersWritten(letters.Last); // in the topic itself they would be read, and given up, again and again
        }

        if (cluster.Image.FindTopic(config.Topic) is null && config.CreatesTopic)
        {
            await createTopic(config.Topic).ConfigureAwait(false);
        }

        if (ProblemOf(config) is { } problem)
        {
            Metrics.Count(groupId, records: 0, hasFailed: true);
            return new DeadLettersWritten(Offset.Unknown, problem);
        }

        if (await ReadFromAsync(source, letters.First).ConfigureAwait(false) is not { } log)
        {
            return Failed;
        }

        var topic = cluster.Image.FindTopic(config.Topic)!;
        var target = topic.Partitions[source.Id.Partition % topic.Partitions.Count];
        var (error, last) = await WriteAsync(new DeadLetterOrigin(groupId, source.Id, config.CopiesRecords), letters, log, topic.Id, target).ConfigureAwait(false);
        if (error == ReplicaError.TooLargeForSegment && config.CopiesRecords)
        {
            (error, last) = await WriteAsync(new DeadLetterOrigin(groupId, source.Id, CopiesRecords: false), letters, log, topic.Id, target).ConfigureAwait(false);
        }

        return error == ReplicaError.None ? new DeadLettersWritten(last) : Failed;
    }

    /// <summary>The batches from the one that holds the offset on; null when they cannot be read.</summary>
    private static async Task<byte[]?> ReadFromAsync(Partition source, Offset first)
    {
        // In a debug build, awaiting the result itself needs a reference to Storage (CS0012).
        var reading = source.ReadAsync(first, ReadBytes, ReadIsolation.HighWatermark, CancellationToken.None).AsTask();
        await ((Task)reading).ConfigureAwait(false);
        return BytesOf(reading.Result);
    }

    private static byte[]? BytesOf(PartitionRead read)
    {
        if (read.Error != ReplicaError.None)
        {
            return null;
        }

        try
        {
            return read.Records.ToArray();
        }
        catch (IOException)
        {
            return null;
        }
        finally
        {
            read.Records.Release();
        }
    }

    private string? ProblemOf(DeadLetterConfig config) =>
        !config.Topic.StartsWith(config.TopicPrefix, StringComparison.Ordinal)
            ? $"its name does not start with '{config.TopicPrefix}' (errors.deadletterqueue.topic.name.prefix)"
        : cluster.Image.FindTopic(config.Topic) is null ? "there is no such topic"
        : !AllowsDeadLetters(config.Topic) ? $"it does not accept dead letters ({TopicConfigNames.DeadLetterQueueGroupEnable})"
        : null;

    private bool AllowsDeadLetters(string topic) =>
        ConfigDefinition.IsTrue(TopicConfigs.ValueOf(TopicConfigNames.DeadLetterQueueGroupEnable, cluster.Image.ConfigOf(ConfigResource.Topic(topic)), topicDefaults));

    private async Task<(ReplicaError Error, Offset Last)> WriteAsync(DeadLetterOrigin origin, DeadLetters letters, byte[] log, TopicId topic, PartitionImage target)
    {
        using var batch = new DeadLetterBatch(origin, letters, time.GetUtcNow().ToUnixTimeMilliseconds());
        batch.Add(log);
        var error = batch.Last < letters.First ? ReplicaError.Unreadable
            : batch.Bytes is { } bytes ? await appends.RunAsync(new TopicIdPartition(topic, target.Index), target.Leader, bytes).ConfigureAwait(false)
            : ReplicaError.None;
        Metrics.Count(origin.GroupId, error == ReplicaError.None ? batch.Count : 0, hasFailed: error != ReplicaError.None);
        return (error, batch.Last);
    }
}
