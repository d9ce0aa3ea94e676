using ActorBroker.Client;
using ActorBroker.Mirroring.Source;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using ClusterLink = ActorBroker.Metadata.ClusterLink;
using ConfigResource = ActorBroker.Metadata.ConfigResource;
using MirrorState = ActorBroker.Metadata.MirrorState;
using MirrorTopic = ActorBroker.Metadata.MirrorTopic;

namespace ActorBroker.Mirroring.Verifying;

/// <summary>Compares the mirror partitions that this node leads with their sources, using the link's credentials.</summary>
internal sealed class MirrorVerifier(MirroringContext context)
{
    private const int MaxChunkBytes = 2 << 20;

    // A call must return well within the caller's request timeout. The caller continues with another call.
    private static readonly TimeSpan CallDuration = TimeSpan.FromSeconds(3);

    private int activeCalls;

    /// <exception cref="KafkaException">The partition is not a mirror that this node leads, or the source cannot be read.</exception>
    public async Task<MirrorVerification> VerifyAsync(MirrorVerifyRequest request, CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref activeCalls) > context.Options.ConnectionsPerBroker)
            {
                throw new KafkaException(
                    ErrorCode.ThrottlingQuotaExceeded,
                    $"Broker {context.Self} is running too many verifications (mirroring.connections-per-broker). Retry later.");
            }

            var (link, mirror, partition) = Find(request);
            var end = mirror.State == MirrorState.Stopped
                ? Math.Max(0, mirror.PartitionOf(request.Partition).SwitchOffset)
                : partition.HighWatermark.Value;
            if (end < 0 || !partition.IsServing)
            {
                throw NotLeader(partition.Id);
            }

            var range = (Math.Max(0, request.FromOffset), request.ToOffset < 0 ? end : Math.Min(end, request.ToOffset));
            var result = await CompareAsync(link, mirror, partition, range, cancellation).ConfigureAwait(false);

            // The comparison attributes a record that only the mirror has to compaction.
            var hasPassed = result.Difference is null && result.NextOffset >= result.EndOffset;
            return !hasPassed ? result : mirror.PartitionOf(request.Partition) switch
            {
                { MissedFrom: { } offset } => result with
                {
                    DifferenceOffset = offset,
                    Difference = "the mirror may have missed tombstones or transaction markers; --describe shows how to copy it again",
                },
                { StopReason: Metadata.MirrorStopReason.SourceTruncated } state when mirror.AcceptsMirrorAppends =>
                    result with { DifferenceOffset = state.StopOffset, Difference = state.StopMessage },
                _ => result,
            };
        }
        finally
        {
            Interlocked.Decrement(ref activeCalls);
        }
    }

    private (ClusterLink Link, MirrorTopic Mirror, Partition Partition) Find(MirrorVerifyRequest request)
    {
        var image = context.Cluster.Image;
        var partition = context.Partitions.Find(request.Topic, request.Partition) ?? throw NotLeader(new(request.Topic, request.Partition));
        var link = image.FindClusterLink(request.Link);
        if (link is null || !image.Mirrors.TryGetValue(partition.TopicId, out var mirror) || mirror.LinkId != link.Id)
        {
            throw new KafkaException(ErrorCode.ResourceNotFound, $"Topic {request.Topic} is not a mirror of link {request.Link}.");
        }

        return mirror.AcceptsMirrorAppends || mirror.State == MirrorState.Stopped
            ? (link, mirror, partition)
            : throw new KafkaException(ErrorCode.InvalidRequest, $"Topic {request.Topic} is switching. Verify it after the switch.");
    }

    private async Task<MirrorVerification> CompareAsync(
        ClusterLink link, MirrorTopic mirror, Partition partition, (long From, long End) range, CancellationToken cancellation)
    {
        var limits = context.Options with { RequestTimeoutMs = context.Options.StatusTimeoutMs };
        using var client = new ClusterClient(
            SourceClientOptions.For(link.Name, link.Settings, limits, context.Keys), autoCreateTopics: false);
        var rate = link.Settings.MaxBytesPerSecond;
        var chunkBytes = (int)Math.Min(Math.Min(MaxChunkBytes, context.Options.FetchMaxBytes), rate > 0 ? rate : long.MaxValue);
        var source = new VerifiedSource(client, new(mirror.SourceName, partition.Id.Partition), chunkBytes, cancellation);
        var sourceEnd = await AtSourceAsync(link, source.EndOffsetAsync()).ConfigureAwait(false);
        if (IdentityDifference(client.Snapshot, link, mirror) is { } difference)
        {
            return new(range.From, range.From, range.End, 0, 0, 0, range.From, difference);
        }

        var started = context.Time.GetTimestamp();
        var (image, topic) = (context.Cluster.Image, partition.Id.Topic);
        var owner = Metadata.TopicOwners.OwnerOf(image, topic);
        var hasGaps = partition.Config.IsCompacted
            || QueueTopicRules.IsPurged(owner, mirror.SourceName, image.ConfigOf(ConfigResource.Topic(topic)));
        var comparison = new LogComparison(
            ReadSourceAsync, at => ReadMirrorAsync(partition, at, cancellation), hasGaps);
        return await comparison.RunAsync(range.From, range.End, sourceEnd, () => context.Time.GetElapsedTime(started) > CallDuration)
            .ConfigureAwait(false);

        async Task<VerifiedChunk> ReadSourceAsync(long offset)
        {
            var chunk = await AtSourceAsync(link, source.ReadAsync(offset, hasGaps)).ConfigureAwait(false);
            var seconds = rate > 0 ? Math.Min(CallDuration.TotalSeconds, (double)chunk.Batches.Length / rate) : 0;
            await Task.Delay(TimeSpan.FromSeconds(seconds), context.Time, cancellation).ConfigureAwait(false);
            return chunk;
        }
    }

    private static string? IdentityDifference(ClusterSnapshot source, ClusterLink link, MirrorTopic mirror)
    {
        var topicId = source.Topics.GetValueOrDefault(mirror.SourceName)?.TopicId ?? Guid.Empty;
        return source.ClusterId != link.SourceClusterId ? $"the source is cluster {source.ClusterId} instead of {link.SourceClusterId}"
            : topicId != Guid.Empty && mirror.SourceId != default && topicId != mirror.SourceId.Value ? "the source topic was recreated"
            : null;
    }

    /// <summary>Replaces the source's error code, which the caller would attribute to this cluster and retry.</summary>
    private static async Task<T> AtSourceAsync<T>(ClusterLink link, Task<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (KafkaException error)
        {
            throw new KafkaException(ErrorCode.UnknownServerError, $"Failed to read the source at {link.Settings.Source}: {error.Message}");
        }
    }

    private async Task<VerifiedChunk> ReadMirrorAsync(Partition partition, long offset, CancellationToken cancellation)
    {
        var read = await partition.ReadAsync(new(offset), MaxChunkBytes, ReadIsolation.HighWatermark, cancellation).ConfigureAwait(false);
        try
        {
            return read.Error switch
            {
                ReplicaError.None => new(read.LogStartOffset.Value, read.Records.ToArray()),
                ReplicaError.OffsetOutOfRange when partition.LogStartOffset.Value is var start && start > offset => new(start, default),
                ReplicaError.NotLeader => throw NotLeader(partition.Id),
                _ => throw Unreadable($"{read.Error}"),
            };
        }
        catch (IOException error)
        {
            throw Unreadable(error.Message);
        }
        finally
        {
            read.Records.Release();
        }

        KafkaException Unreadable(string reason) =>
            new(ErrorCode.KafkaStorageError, $"Broker {context.Self} failed to read {partition.Id} at offset {offset}: {reason}");
    }

    private KafkaException NotLeader(TopicPartition partition) =>
        new(ErrorCode.NotLeaderOrFollower, $"Broker {context.Self} does not lead {partition}.");
}
