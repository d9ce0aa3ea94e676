using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>Looks up the partitions and offsets of an application's topics. Thread-safe.</summary>
internal sealed class StreamTopics : IMetadataListener, IDisposable
{
    private const int MaxEpochAgeMs = 1000;
    private const int MaxRefreshWaitMs = 100;

    private readonly SourceOrigins origins;
    private readonly ILogger log;
    private readonly string applicationId;
    private readonly AutoOffsetReset reset;
    private readonly bool readCommitted;

    public StreamTopics(StreamTopology topology, string applicationId, StreamClientSettings settings, ILogger log)
    {
        var options = settings.Common;
        this.log = log;
        (this.applicationId, reset, readCommitted) = (applicationId, options.AutoOffsetReset, options.ReadCommitted);
        RequiredTopics =
        [
            .. topology.Subtopologies.Concat(topology.GlobalSubtopologies).SelectMany(SourcesOf),
            .. topology.Subtopologies.SelectMany(static part => part.Stores).Where(static store => store.Logging)
                .Select(store => store.Changelog.Resolve(applicationId)),
        ];
        Cluster = new ClusterClient(options, autoCreateTopics: false) { Listener = this };
        Admin = new KafkaAdmin(options);
        origins = new SourceOrigins(applicationId, settings, Admin, log);
    }

    public ClusterClient Cluster { get; }

    public KafkaAdmin Admin { get; }

    public IEnumerable<string> RequiredTopics { get; }

    public IEnumerable<string> SourcesOf(SubtopologyDefinition part) => part.SourceTopics.Select(topic => topic.Resolve(applicationId));

    /// <summary>Returns the partition count from the cached metadata; 0 for an unknown topic.</summary>
    public int PartitionCountOf(string topic) => Cluster.Snapshot.Topics.GetValueOrDefault(topic)?.Partitions.Count ?? 0;

    /// <summary>Returns a task's input partitions according to the cached metadata.</summary>
    public List<TopicPartition> InputsOf(LocalTask task) => InputsOf(task.Subtopology, task.Id.Partition);

    /// <inheritdoc cref="InputsOf(LocalTask)"/>
    public List<TopicPartition> InputsOf(SubtopologyDefinition part, int partition) =>
        [.. SourcesOf(part).Where(topic => partition < PartitionCountOf(topic)).Select(topic => new TopicPartition(topic, partition))];

    /// <summary>Returns where a task resumes, after any transaction of its previous owner that includes offsets has ended.</summary>
    public async Task<(List<KeyValuePair<TopicPartition, OffsetAndMetadata>> Offsets, string? ClusterId)> FindStartsAsync(
        LocalTask task, CancellationToken cancellation)
    {
        var topics = await LoadAsync(SourcesOf(task.Subtopology), cancellation).ConfigureAwait(false);

        // The ids are read before the offsets, so that an offset in a deleted topic is not attributed to its successor.
        var snapshot = Cluster.Snapshot;
        var inputs = topics.Where(topic => task.Id.Partition < topic.Partitions.Count)
            .Select(topic => new TopicPartition(topic.Name, task.Id.Partition)).ToList();
        KafkaException.ThrowIf(inputs.Count == 0 ? ErrorCode.UnknownTopicOrPartition : ErrorCode.None, $"the inputs of task {task.Id}");
        var starts = new Dictionary<TopicPartition, OffsetAndMetadata>();
        foreach (var offset in await Admin.ListGroupOffsetsAsync(applicationId, inputs, true, cancellation).ConfigureAwait(false))
        {
            KafkaException.ThrowIf(offset.Error, $"failed to fetch the committed offset of {offset.Partition}");
            if (offset.Offset >= 0)
            {
                starts[offset.Partition] = new OffsetAndMetadata(offset.Offset, offset.LeaderEpoch, offset.Metadata);
            }
        }

        var specs = inputs.Except(starts.Keys).ToDictionary(static input => input, input => ResetOf(task.Subtopology, input));
        foreach (var topic in topics.Where(topic => reset == AutoOffsetReset.Latest && IsExternal(task.Subtopology, topic.Name)))
        {
            await KeepNewRecordsAsync(topic, new(topic.Name, task.Id.Partition), specs, cancellation).ConfigureAwait(false);
        }

        foreach (var (partition, offset) in await ListAsync(specs, readCommitted, cancellation).ConfigureAwait(false))
        {
            starts[partition] = new OffsetAndMetadata(offset);
        }

        return (inputs.ConvertAll(input => KeyValuePair.Create(input, starts[input] with { TopicId = IdOf(input) })), snapshot.ClusterId);

        Guid IdOf(TopicPartition input) => snapshot.Topics.GetValueOrDefault(input.Topic)?.TopicId ?? Guid.Empty;
    }

    /// <summary>Returns ranges that end at the high watermark, since committed records can follow an open transaction.</summary>
    public async Task<Dictionary<string, ChangelogRange>> FindRangesAsync(
        Dictionary<string, TopicPartition> partitions, CancellationToken cancellation)
    {
        var topics = await LoadAsync(partitions.Values.Select(static partition => partition.Topic), cancellation).ConfigureAwait(false);
        var starts = await ListAllAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var ends = await ListAllAsync(OffsetSpec.Latest).ConfigureAwait(false);
        return partitions.ToDictionary(
            static named => named.Key,
            named => new ChangelogRange(
                topics.First(topic => topic.Name == named.Value.Topic).TopicId, starts[named.Value], ends[named.Value]));

        Task<Dictionary<TopicPartition, long>> ListAllAsync(OffsetSpec spec) =>
            ListAsync(partitions.Values.ToDictionary(static partition => partition, _ => spec), isCommitted: false, cancellation);
    }

    /// <summary>Checks that the changelogs still have the records that the stores contain.</summary>
    /// <exception cref="CorruptStateException">A changelog was truncated below its store's position.</exception>
    public async Task ValidateAsync(
        Dictionary<string, TopicPartition> partitions, Dictionary<string, LogPosition> positions, CancellationToken cancellation)
    {
        var stored = positions.Where(static one => one.Value.LeaderEpoch >= 0)
            .ToDictionary(one => partitions[one.Key], static one => one.Value);
        foreach (var (partition, valid) in await PositionValidator.ValidateAsync(Cluster, stored, cancellation).ConfigureAwait(false))
        {
            if (valid.Offset < stored[partition].Offset)
            {
                throw new CorruptStateException($"{partition} was truncated to offset {valid.Offset}, below its store's position.");
            }
        }
    }

    /// <summary>Updates the leader epochs, which produce responses lack. An outdated epoch makes a checkpoint look truncated.</summary>
    public Task RefreshEpochsAsync(CancellationToken cancellation) =>
        Cluster.RefreshIfOlderAsync(MaxEpochAgeMs, MaxRefreshWaitMs, cancellation);

    public void OnRefreshed(ClusterSnapshot snapshot)
    {
        // Callers read the snapshot when they need it.
    }

    public void OnRefreshFailed(KafkaException error)
    {
        // The lookups and the heartbeats report the same error.
    }

    public void Dispose()
    {
        Admin.Dispose();
        Cluster.Dispose();
    }

    private static bool IsExternal(SubtopologyDefinition part, string topic) => part.SourceTopics.Contains(new TopologyTopic(topic));

    /// <summary>Reads a recreated topic or an added partition from its start, because its records are newer than the application.</summary>
    private async Task KeepNewRecordsAsync(
        TopicDescription topic, TopicPartition input, Dictionary<TopicPartition, OffsetSpec> specs, CancellationToken cancellation)
    {
        var lookup = origins.GetOrAddAsync(topic, cancellation);
        if (!specs.ContainsKey(input))
        {
            // A task with an offset must not depend on that topic. If storing the origin fails, the next task retries.
            return;
        }

        var origin = await lookup.ConfigureAwait(false);
        var isRecreated = origin.TopicId != topic.TopicId;
        if (isRecreated || input.Partition >= origin.Partitions)
        {
            specs[input] = OffsetSpec.Earliest;
            if (isRecreated)
            {
                StreamsTrace.SourceRecreated(log, input);
            }
        }
    }

    private OffsetSpec ResetOf(SubtopologyDefinition part, TopicPartition input) =>
        reset == AutoOffsetReset.Earliest || !IsExternal(part, input.Topic) ? OffsetSpec.Earliest
        : reset == AutoOffsetReset.Latest ? OffsetSpec.Latest
        : throw new StreamsException($"{input} has no committed offset, and auto.offset.reset is none.");

    private Task<TopicDescription[]> LoadAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        var names = topics.Distinct().ToList();
        names.ForEach(Cluster.UseTopic);
        return Task.WhenAll(names.Select(name => Cluster.LoadTopicAsync(name, cancellation)));
    }

    private async Task<Dictionary<TopicPartition, long>> ListAsync(
        Dictionary<TopicPartition, OffsetSpec> specs, bool isCommitted, CancellationToken cancellation)
    {
        var listings = await OffsetLookup.ListAsync(Cluster, specs, isCommitted, cancellation).ConfigureAwait(false);
        return listings.ToDictionary(static listing => listing.Partition, static listing => listing.Error == ErrorCode.None
            ? listing.Offset
            : throw new KafkaException(listing.Error, $"failed to look up the offsets of {listing.Partition}"));
    }
}
