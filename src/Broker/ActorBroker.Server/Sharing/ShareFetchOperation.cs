using System.Diagnostics;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Fetching;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Sharing;

/// <summary>A partition of a share fetch: where it is, or why it is not served.</summary>
internal readonly record struct ShareTarget(TopicIdPartition Id, Partition? Partition, ErrorCode Error);

/// <summary>
/// Asks the partitions of a session for records, one after the other, until the member has enough. When there is less than it wants, it waits until the logs have more, other members have given records
/// back, its time is over, or nobody waits for the answer any more.
/// </summary>
internal sealed class ShareFetchOperation(Broker broker, SharePartitions shares, ShareSession session, RequestContext context, ShareFetchRequest request, IReadOnlyList<ShareTarget> targets)
{
    private const int ExactMode = 1;

    /// <summary>After this time, a pass that has a result skips the remaining partitions, each of which could stall as long.</summary>
    private static readonly TimeSpan MaxPassDuration = TimeSpan.FromSeconds(1);

    private readonly long startedAt = Stopwatch.GetTimestamp();
    private readonly int maxBytes = Math.Max(1, Math.Min(Math.Min(request.MaxBytes, broker.Options.Limits.FetchMaxBytes), context.MostFetchedAtOnce) / Math.Max(1, targets.Count));

    /// <returns>What there is to tell, by partition; empty when there is nothing.</returns>
    public async Task<Dictionary<TopicIdPartition, ShareFetchResponse.PartitionData>> RunAsync()
    {
        using var signal = new ShareSignal();
        session.Waiting = signal;
        await using var stopping = context.Connection.Stopping.UnsafeRegister(static signal => ((ShareSignal)signal!).Set(), signal).ConfigureAwait(false);
        WaitingFetch? waiting = null;
        try
        {
            while (true)
            {
                waiting?.BeginLook();
                var left = TimeLeft();
                var isLast = left <= TimeSpan.Zero || context.Connection.IsClosed || context.Connection.Stopping.IsCancellationRequested;
                var bytes = isLast || request.MinBytes <= 1 ? request.MinBytes : await MeasureAsync(signal).ConfigureAwait(false);
                if (bytes >= request.MinBytes)
                {
                    var found = await AcquireAsync(signal).ConfigureAwait(false);
                    if (found.Count > 0 || isLast)
                    {
                        return found;
                    }

                    bytes = 0;
                }

                if (waiting is null)
                {
                    // What came between the first look and this was not counted: look again.
                    waiting = broker.Purgatory.Enter([.. targets.Select(static target => target.Partition).OfType<Partition>()], signal.Set);
                    context.ReleaseBuffer();
                    continue;
                }

                waiting.Await(Math.Max(1, request.MinBytes - bytes));
                await signal.WaitAsync(left).ConfigureAwait(false);
            }
        }
        finally
        {
            session.Waiting = null;
            waiting?.Dispose();
        }
    }

    private TimeSpan TimeLeft()
    {
        var longestMs = broker.Options.Limits.ConnectionsMaxIdleMs;
        return TimeSpan.FromMilliseconds(longestMs < 0 ? request.MaxWaitMs : Math.Min(request.MaxWaitMs, longestMs)) - Stopwatch.GetElapsedTime(startedAt);
    }

    private async Task<long> MeasureAsync(ShareSignal signal)
    {
        var bytes = 0L;
        foreach (var target in targets)
        {
            bytes += target.Error != ErrorCode.None ? int.MaxValue : await shares.MeasureAsync(session.KeyOf(target.Id), maxBytes, signal).ConfigureAwait(false);
        }

        return bytes;
    }

    private async Task<Dictionary<TopicIdPartition, ShareFetchResponse.PartitionData>> AcquireAsync(ShareSignal signal)
    {
        var found = new Dictionary<TopicIdPartition, ShareFetchResponse.PartitionData>();
        var wanted = (long)request.MaxRecords;
        var passStartedAt = Stopwatch.GetTimestamp();
        foreach (var target in targets)
        {
            if (target.Error != ErrorCode.None)
            {
                found.Add(target.Id, ShareAnswers.Failed(broker, target.Id, target.Error));
            }
            else if (wanted > 0 && !context.Connection.IsClosed
                && (found.Count == 0 || Stopwatch.GetElapsedTime(passStartedAt) < MaxPassDuration))
            {
                var records = await shares.AcquireAsync(
                    session.KeyOf(target.Id), new AcquireRequest(session.Member.MemberId, (int)wanted, request.BatchSize, request.ShareAcquireMode == ExactMode), maxBytes, signal).ConfigureAwait(false);
                wanted -= records.Acquired.Sum(static acquired => acquired.Last - acquired.First + 1);
                if (records.Error != ShareError.None)
                {
                    found.Add(target.Id, ShareAnswers.Failed(broker, target.Id, records.Error.ToErrorCode()));
                }
                else if (records.Acquired.Count > 0)
                {
                    found.Add(target.Id, ToData(target.Id, records));
                    Count(target.Partition!, records.Records.Size);
                }
            }
        }

        return found;
    }

    private void Count(Partition partition, int bytes)
    {
        partition.Traffic.Add(TopicCount.BytesOut, bytes);
        broker.TopicClients?.Record(
            context.Connection, context.ClientId, partition.Id.Topic, partition.Traffic, isWrite: false, bytes, 0, session.Member.GroupId);
    }

    private static ShareFetchResponse.PartitionData ToData(TopicIdPartition partition, SharedRecords records) => new()
    {
        PartitionIndex = partition.Partition,
        Records = new SegmentRecords(records.Records),
        AcquiredRecords = [.. records.Acquired.Select(static acquired => new ShareFetchResponse.AcquiredRecords
        {
            FirstOffset = acquired.First.Value,
            LastOffset = acquired.Last.Value,
            DeliveryCount = acquired.DeliveryCount,
        })],
    };
}
