using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Fetching;

/// <summary>What one look at all partitions of a fetch found. Its records hold files open until released or sent.</summary>
internal sealed class FetchRead(int count)
{
    /// <summary>In the order of the targets. Null for a partition of a session that did not have to be read.</summary>
    public List<FetchResponse.PartitionData?> Partitions { get; } = new(count);

    public long Bytes { get; set; }

    /// <summary>Gets or sets the bytes that count towards the minimum size, but were cut off at a batch or segment boundary.</summary>
    public long OmittedBytes { get; set; }

    /// <summary>Something that the client must hear of now, whatever its minimum of bytes.</summary>
    public bool IsUrgent { get; set; }

    public long RemoteBytes { get; set; }

    /// <summary>Gets or sets whether records are being loaded from the remote store.</summary>
    public bool IsLoading { get; set; }

    /// <summary>Gets whether the response would be empty only because the remote store has not responded yet.</summary>
    public bool AwaitsStore => IsLoading && Bytes == 0 && !IsUrgent;

    /// <summary>Remote records end with their cache entry, so waiting would not add to them.</summary>
    public bool Satisfies(int minBytes) => IsUrgent || RemoteBytes > 0 || (Bytes + OmittedBytes >= minBytes && !AwaitsStore);

    public void Release()
    {
        foreach (var partition in Partitions)
        {
            partition?.Records?.Release();
        }
    }
}

/// <summary>Reads the partitions of one fetch request by its limits, isolation and version.</summary>
internal sealed class FetchReader(Broker broker, RequestContext context, FetchRequest request)
{
    /// <summary>Versions below this one get message sets of magic 0 or 1.</summary>
    private const short FirstVersionWithBatches = 4;
    private const short FirstVersionWithSoftLimit = 3;
    private const short FirstVersionWithZstd = 10;
    private const short FirstVersionWithRack = 11;
    private const short FirstVersionWithLeader = 16;

    /// <summary>A response holds its part of the cache until it is sent, so a slow client must not get much of it.</summary>
    private const int MaxRemoteBytes = 8 << 20;

    private readonly ReadIsolation isolation = request.IsolationLevel == 1 ? ReadIsolation.Committed : ReadIsolation.HighWatermark;

    /// <summary>Whether the client knows that followers serve it as well, up to their own high watermark (KIP-392).</summary>
    private readonly bool mayReadFollowers = context.ApiVersion >= FirstVersionWithRack;

    /// <summary>The partitions whose remote read failed during this fetch. A pending retry must not hide the error.</summary>
    private HashSet<FetchTarget>? remoteFailures;

    /// <summary>Most bytes of the response, unless its first batch alone is larger.</summary>
    public int MaxBytes { get; } = Math.Min(Math.Min(request.MaxBytes, broker.Options.Limits.FetchMaxBytes), context.MostFetchedAtOnce);

    private bool SelectsReplica =>
        mayReadFollowers && request.RackId.Length > 0 && broker.Options.Cluster.Replication.ReplicaSelector == ReplicaSelector.RackAware;

    public FetchConditions GetConditions()
    {
        var (connection, image) = (context.Connection, broker.Cluster.Image);
        return new FetchConditions(
            context.ApiVersion, isolation, connection.Remote.Address, context.GetPermissionsVersion(),
            SelectsReplica ? (request.RackId, connection.Listener.Name, image.Brokers, image.Topics) : null);
    }

    public FetchRead Read(List<FetchTarget> targets)
    {
        FetchChecks? checks = targets.Count > 1 && context.ApiVersion >= FirstVersionWithBatches ? new FetchChecks() : null;
        var read = Read(targets, checks);
        if (checks?.TryComplete() != false)
        {
            return read;
        }

        read.Release();
        return Read(targets, checks);
    }

    private FetchRead Read(List<FetchTarget> targets, FetchChecks? checks)
    {
        var read = new FetchRead(targets.Count);
        foreach (var target in targets)
        {
            var limit = Math.Min(target.MaxBytes, (int)Math.Max(0, MaxBytes - read.Bytes));
            if (read.Bytes > 0 && target.StillExceeds(limit))
            {
                read.OmittedBytes += Math.Max(0, limit);
                read.Partitions.Add(null);
                continue;
            }

            var data = ReadOne(target, limit, read, checks, out var isRemote);
            read.Bytes += data.Records?.Size ?? 0;
            read.RemoteBytes += isRemote ? data.Records?.Size ?? 0 : 0;

            // Clients retry without a backoff, so an outage of the store is reported only after their wait.
            read.IsUrgent |= (data.ErrorCode != ErrorCode.None && !isRemote)
                || data.DivergingEpoch.EndOffset >= 0 || data.PreferredReadReplica >= 0;
            read.Partitions.Add(data);
        }

        return read;
    }

    /// <summary>From version 16 a client that asked the wrong node learns where the leader is (KIP-951).</summary>
    public void AddLeaderEndpoints(FetchResponse response)
    {
        if (context.ApiVersion < FirstVersionWithLeader)
        {
            return;
        }

        foreach (var data in response.Responses.SelectMany(topic => topic.Partitions))
        {
            if (data.CurrentLeader.LeaderId >= 0 && response.NodeEndpoints.All(node => node.NodeId != data.CurrentLeader.LeaderId)
                && broker.FindBroker(new NodeId(data.CurrentLeader.LeaderId), context.Connection) is { } leader)
            {
                response.NodeEndpoints.Add(new() { NodeId = leader.Id.Value, Host = leader.Host, Port = leader.Port, Rack = leader.Rack });
            }
        }
    }

    private FetchResponse.PartitionData ReadOne(FetchTarget target, int limit, FetchRead read, FetchChecks? checks, out bool isRemote)
    {
        isRemote = false;
        (target.IsCaughtUp, target.IsReported, target.OversizedBatchBytes) = (false, false, 0);
        var error = Observe(target, out var partition);
        if (error == ErrorCode.None && context.ApiVersion < FirstVersionWithZstd && partition!.IsZstdTopic)
        {
            error = ErrorCode.UnsupportedCompressionType;
        }

        if (error != ErrorCode.None)
        {
            return Failed(target, error);
        }

        if (PreferredReplica(target, partition!) is { } preferred && partition!.Offsets is { } offsets)
        {
            return Redirected(target, preferred, offsets);
        }

        var from = new Offset(target.FetchOffset);
        var maxBytes = read.RemoteBytes >= MaxRemoteBytes && partition!.IsRemote(from) ? 0 : limit;
        var found = partition!.Read(from, maxBytes, isolation, atLeastOneBatch: read.Bytes == 0, target.LastFetchedEpoch, checks);
        isRemote = found.IsRemote;
        if (found is { IsRemote: true, Error: not ReplicaError.None })
        {
            (remoteFailures ??= []).Add(target);
        }
        else if (found.Pending is not null && remoteFailures?.Contains(target) == true)
        {
            found = PartitionRead.Failed(ReplicaError.Unreadable);
        }

        read.IsLoading |= found.Pending is not null;
        if ((found.Error == ReplicaError.OffsetOutOfRange || found.Diverging is not null) && MayBeBehindClient(target, partition))
        {
            return Failed(target, ErrorCode.NotLeaderOrFollower, namesLeader: false);
        }

        if (found.Error != ReplicaError.None)
        {
            return Failed(target, found.Error.ToErrorCode());
        }

        target.IsCaughtUp = from >= (isolation == ReadIsolation.Committed ? found.LastStableOffset : found.HighWatermark);
        target.OversizedBatchBytes = found.OversizedBatchBytes;
        read.OmittedBytes += Math.Max(0, found.OversizedBatchBytes > 0 ? limit : found.AvailableBytes - found.Records.Size);
        var data = new FetchResponse.PartitionData
        {
            PartitionIndex = target.Partition,
            HighWatermark = found.HighWatermark.Value,
            LastStableOffset = found.LastStableOffset.Value,
            LogStartOffset = found.LogStartOffset.Value,
            AbortedTransactions = found.Aborted is { } aborted ? [.. aborted.Select(ToAborted)] : null,
            Records = found.Records.Size == 0 ? MemoryRecords.Empty : new SegmentRecords(found.Records),
        };
        if (found.Diverging is var (epoch, endOffset))
        {
            data.DivergingEpoch.Epoch = epoch.Value;
            data.DivergingEpoch.EndOffset = endOffset.Value;
        }

        if (context.ApiVersion >= FirstVersionWithBatches)
        {
            return data;
        }

        partition.Traffic.Add(TopicCount.FetchConversions);
        return DownConvert(data, target, limit);
    }

    /// <summary>
    /// Returns whether the client's position may come from a newer leader. Rejecting it would reset the consumer, which
    /// then repeats or skips records.
    /// </summary>
    private bool MayBeBehindClient(FetchTarget target, Partition partition) =>
        broker.Cluster.MayBeReplaced
        && target.FetchOffset >= partition.HighWatermark.Value
        && broker.PartitionOf(partition.Id.Topic, partition.Id.Partition) is { Replicas.Length: > 1 };

    /// <summary>Finds the replica, and records its change count before checking its state, so that a later wait misses nothing.</summary>
    private ErrorCode Observe(FetchTarget target, out Partition? partition)
    {
        while (true)
        {
            var expected = target.Source;
            target.Seen = expected?.Readable.Total ?? 0;
            var error = Find(target, out partition);
            target.Source = partition;
            if (partition is null || partition == expected)
            {
                return error;
            }
        }
    }

    private ErrorCode Find(FetchTarget target, out Partition? partition)
    {
        partition = null;
        target.Topic ??= broker.TopicNameOf(target.TopicId.Value);
        if (target.Topic is null)
        {
            return ErrorCode.UnknownTopicId;
        }

        if (context.Check(AclOperation.Read, Resource.Topic(target.Topic)) is var refusal and not ErrorCode.None)
        {
            return refusal;
        }

        var error = mayReadFollowers
            ? broker.FindReplica(target.Topic, target.Partition, target.CurrentLeaderEpoch, out partition)
            : broker.FindLeader(target.Topic, target.Partition, target.CurrentLeaderEpoch, out partition);
        // A topic that was deleted after its name was known is an unknown topic, not an unknown id: clients treat the two differently.
        return error == ErrorCode.None && target.TopicId != TopicId.Zero && partition!.TopicId != target.TopicId ? ErrorCode.InconsistentTopicId : error;
    }

    /// <summary>Another replica that the client should read from, when this node leads the partition; null: this one.</summary>
    private NodeId? PreferredReplica(FetchTarget target, Partition partition) =>
        SelectsReplica && partition.IsLeader
        // Beyond what every in-sync replica holds only the leader can tell what is right.
        && target.FetchOffset >= partition.LogStartOffset.Value && target.FetchOffset <= partition.HighWatermark.Value
        && broker.PartitionOf(partition.Id.Topic, partition.Id.Partition) is { } image
        && RackAwareReplicas.Select(image, request.RackId, id => broker.FindBroker(id, context.Connection.Listener.Name), partition.FollowerEndOf) is var chosen && chosen != image.Leader
            ? chosen
            : null;

    private static FetchResponse.PartitionData Redirected(FetchTarget target, NodeId preferred, PartitionOffsets offsets) => new()
    {
        PartitionIndex = target.Partition,
        PreferredReadReplica = preferred.Value,
        HighWatermark = offsets.Latest(ReadIsolation.HighWatermark).Offset.Value,
        LastStableOffset = offsets.Latest(ReadIsolation.Committed).Offset.Value,
        LogStartOffset = offsets.Earliest.Offset.Value,
        AbortedTransactions = null,
        Records = MemoryRecords.Empty,
    };

    private static FetchResponse.AbortedTransaction ToAborted(AbortedRange range) =>
        new() { ProducerId = range.ProducerId.Value, FirstOffset = range.FirstOffset.Value };

    private FetchResponse.PartitionData Failed(FetchTarget target, ErrorCode error, bool namesLeader = true)
    {
        var data = new FetchResponse.PartitionData
        {
            PartitionIndex = target.Partition,
            ErrorCode = error,
            HighWatermark = -1,
            AbortedTransactions = null,
            Records = MemoryRecords.Empty,
        };
        if (error is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch && context.ApiVersion >= FirstVersionWithLeader
            && namesLeader && target.Topic is { } topic && broker.PartitionOf(topic, target.Partition) is { } known)
        {
            data.CurrentLeader.LeaderId = known.Leader.Value;
            data.CurrentLeader.LeaderEpoch = known.LeaderEpoch.Value;
        }

        return data;
    }

    private FetchResponse.PartitionData DownConvert(FetchResponse.PartitionData data, FetchTarget target, int limit)
    {
        if (data.Records is not { Size: > 0 } records)
        {
            return data;
        }

        try
        {
            // Below version 3 the limit is hard: those clients notice by a cut message that theirs is too small (KIP-74).
            var maxSize = context.ApiVersion < FirstVersionWithSoftLimit ? Math.Max(0, limit) : int.MaxValue;
            data.ErrorCode = OldFormat.TryConvert(
                records, magic: context.ApiVersion < 2 ? (byte)0 : (byte)1, target.FetchOffset, maxSize, out var converted);
            data.Records = converted;
        }
        catch (IOException)
        {
            data.ErrorCode = ErrorCode.KafkaStorageError;
            data.Records = MemoryRecords.Empty;
        }
        finally
        {
            records.Release();
        }

        return data;
    }
}
