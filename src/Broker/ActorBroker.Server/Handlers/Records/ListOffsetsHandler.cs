using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ListOffsets, versions 0 to 11: the earliest, latest, or first offset at or after a timestamp; isolation from 2; leader epochs from 4
/// (KIP-320); the offset of the largest timestamp from 7 (KIP-734); earliest local from 8 (KIP-405), latest tiered from 9 (KIP-1005), earliest
/// not yet tiered from 11 (KIP-1023). A search in the remote store blocks no thread and ends with REQUEST_TIMED_OUT (KIP-1075).
/// Version 0 lists offsets of segments. Errors: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH,
/// UNKNOWN_LEADER_EPOCH, OFFSET_NOT_AVAILABLE (before 5 LEADER_NOT_AVAILABLE) on a new leader that is not sure of the end yet (KIP-207), KAFKA_STORAGE_ERROR, UNSUPPORTED_VERSION for a special timestamp newer than the request's version.
/// INVALID_RECORD if a search by timestamp meets a record above max.decompressed.message.bytes.
/// A result that depends on the end of the log needs a confirmed leader; otherwise the error is NOT_LEADER_OR_FOLLOWER.
/// </summary>
public sealed class ListOffsetsHandler(Broker broker) : AsyncApiHandler<ListOffsetsRequest>(ListOffsetsRequest.MinVersion, ListOffsetsRequest.MaxVersion)
{
    private const short FirstVersionWithOffsetNotAvailable = 5;
    private const int DebuggingReplicaId = -2;
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Describe, ResourceType.Topic)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ListOffsetsRequest request)
    {
        var twice = request.Topics
            .SelectMany(topic => topic.Partitions.Select(partition => (topic.Name, partition.PartitionIndex)))
            .GroupBy(entry => entry).Where(group => group.Count() > 1).Select(group => group.Key).ToHashSet();
        using var timeout = StartRemoteTimeout(context, request);

        // All searches start before the first is awaited.
        var searches = request.Topics.ConvertAll(topic => Task.WhenAll(topic.Partitions.Select(asked =>
        {
            var error = twice.Contains((topic.Name, asked.PartitionIndex))
                ? ErrorCode.InvalidRequest
                : context.Check(AclOperation.Describe, Resource.Topic(topic.Name));
            return error == ErrorCode.None
                ? SearchAsync(context.ApiVersion, request, topic.Name, asked, timeout?.Token ?? default)
                : Task.FromResult(Failed(asked, error));
        })));
        var response = new ListOffsetsResponse();
        foreach (var (topic, search) in request.Topics.Zip(searches))
        {
            response.Topics.Add(new() { Name = topic.Name, Partitions = [.. await search.ConfigureAwait(false)] });
        }

        return response;
    }

    private CancellationTokenSource? StartRemoteTimeout(RequestContext context, ListOffsetsRequest request)
    {
        if (broker.Options.Tiering is not { IsEnabled: true } tiering)
        {
            return null;
        }

        var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.Connection.Stopping);
        timeout.CancelAfter(request.TimeoutMs > 0 ? request.TimeoutMs : tiering.RequestTimeoutMs);
        return timeout;
    }

    private async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> SearchAsync(
        short version, ListOffsetsRequest request, string topic, ListOffsetsRequest.ListOffsetsPartition asked, CancellationToken timeout)
    {
        var error = broker.FindLeader(topic, asked.PartitionIndex, new LeaderEpoch(asked.CurrentLeaderEpoch), out var partition);
        if (error != ErrorCode.None)
        {
            return Failed(asked, error);
        }

        if (version < FirstVersionOf(asked.Timestamp))
        {
            return Failed(asked, ErrorCode.UnsupportedVersion);
        }

        var isConsumer = request.ReplicaId is < 0 and not DebuggingReplicaId;
        var isolation = !isConsumer ? ReadIsolation.LogEnd : request.IsolationLevel == 1 ? ReadIsolation.Committed : ReadIsolation.HighWatermark;
        if (partition!.Offsets is not { } offsets)
        {
            // The log closed after it was found to serve.
            return Failed(asked, ErrorCode.NotLeaderOrFollower);
        }

        try
        {
            if (version == 0)
            {
                var starts = await OldStyleAsync(offsets, asked, isolation, timeout).ConfigureAwait(false);
                return asked.Timestamp == Earliest || await IsCurrentAsync().ConfigureAwait(false)
                    ? new() { PartitionIndex = asked.PartitionIndex, OldStyleOffsets = starts }
                    : Failed(asked, ErrorCode.NotLeaderOrFollower);
            }

            var found = await FindAsync(offsets, asked.Timestamp, isolation, timeout).ConfigureAwait(false);
            if (isConsumer && offsets.IsBehindItsEpoch && (asked.Timestamp == Latest || (asked.Timestamp is >= 0 or MaxTimestamp && found.Offset == Offset.Unknown)))
            {
                // A new leader does not know yet how much of what it holds is committed: an end that lies before what consumers have seen would set them back (KIP-207).
                return Failed(asked, version >= FirstVersionWithOffsetNotAvailable ? ErrorCode.OffsetNotAvailable : ErrorCode.LeaderNotAvailable);
            }

            // A replaced leader still has the right first record for a timestamp, and its log start is only lower than the true one.
            var dependsOnEnd = asked.Timestamp is Latest or MaxTimestamp || (asked.Timestamp >= 0 && found.Offset == Offset.Unknown);
            if (dependsOnEnd && !await IsCurrentAsync().ConfigureAwait(false))
            {
                return Failed(asked, ErrorCode.NotLeaderOrFollower);
            }

            return new()
            {
                PartitionIndex = asked.PartitionIndex,
                Timestamp = found.TimestampMs,
                Offset = found.Offset.Value,
                LeaderEpoch = version >= 4 ? found.LeaderEpoch.Value : -1,
            };
        }
        catch (InvalidDataException)
        {
            return Failed(asked, ErrorCode.InvalidRecord);
        }
        catch (OperationCanceledException)
        {
            return Failed(asked, ErrorCode.RequestTimedOut);
        }
        catch (Exception failure) when (failure is IOException or RemoteReadException)
        {
            return Failed(asked, ErrorCode.KafkaStorageError);
        }

        // A debugging request is about this replica's own log.
        async ValueTask<bool> IsCurrentAsync() => request.ReplicaId == DebuggingReplicaId
            || await broker.ConfirmLeaderAsync(partition, offsets.LeaderEpoch).ConfigureAwait(false);
    }

    private static short FirstVersionOf(long timestamp) => timestamp switch
    {
        >= Earliest => 0,
        MaxTimestamp => 7,
        EarliestLocal => 8,
        LatestTiered => 9,
        EarliestPendingUpload => 11,
        _ => short.MaxValue,
    };

    private static ValueTask<FoundOffset> FindAsync(
        PartitionOffsets offsets, long timestamp, ReadIsolation isolation, CancellationToken timeout) => timestamp switch
    {
        Latest => new(offsets.Latest(isolation)),
        Earliest => new(offsets.Earliest),
        EarliestLocal => new(offsets.EarliestLocal),
        LatestTiered => new(offsets.LatestTiered),
        EarliestPendingUpload => new(offsets.EarliestPendingUpload),
        MaxTimestamp => offsets.OfMaxTimestampAsync(isolation, timeout),
        _ => offsets.ForTimestampAsync(timestamp, isolation, limitsRecords: true, timeout),
    };

    /// <summary>Of a time: the starts of segments with nothing newer before them. A time after all records means all of them.</summary>
    private static async Task<List<long>> OldStyleAsync(
        PartitionOffsets offsets, ListOffsetsRequest.ListOffsetsPartition asked, ReadIsolation isolation, CancellationToken timeout)
    {
        var found = asked.Timestamp switch
        {
            Earliest => [offsets.Earliest.Offset.Value],
            Latest => offsets.SegmentStarts(isolation),
            _ => await offsets.ForTimestampAsync(asked.Timestamp, isolation, limitsRecords: false, timeout).ConfigureAwait(false)
                is { Offset: var first } && first != Offset.Unknown
                ? offsets.SegmentStarts(isolation).Where(offset => offset <= first.Value)
                : offsets.SegmentStarts(isolation),
        };
        return [.. found.OrderDescending().Take(Math.Max(0, asked.MaxNumOffsets))];
    }

    private static ListOffsetsResponse.ListOffsetsPartitionResponse Failed(ListOffsetsRequest.ListOffsetsPartition asked, ErrorCode error) =>
        new() { PartitionIndex = asked.PartitionIndex, ErrorCode = error };
}
