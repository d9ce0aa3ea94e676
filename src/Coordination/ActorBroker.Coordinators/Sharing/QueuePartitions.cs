using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>
/// Serves share consumers from a durable queue, in place of a <see cref="SharePartitionActor"/>. This class is
/// thread-safe.
/// </summary>
/// <remarks>A null result means that the topic has turned out to be an ordinary one.</remarks>
internal sealed class QueuePartitions(QueueGroups queues, LocalPartitions partitions, Func<string, ShareGroupConfig> configOf)
{
    /// <summary>A read only slices a segment, and is then cut to the acquired offsets.</summary>
    private const int ReadBytes = 1 << 30;

    public async Task<SharedRecords?> AcquireAsync(SharePartitionKey key, AcquireRequest wanted, int maxBytes, ShareSignal signal)
    {
        if (queues.IsDelayGroup(key.GroupId) || partitions.Find(key.Partition) is not { IsServing: true } partition)
        {
            return SharedRecords.Nothing(queues.IsDelayGroup(key.GroupId) ? ShareError.InvalidRequest : ShareError.NotLeader);
        }

        try
        {
            if (await queues.FindAsync(key).ConfigureAwait(false) is not { } queue)
            {
                return null;
            }

            var locked = await queue.AcquireAsync(wanted.MemberId, wanted.MaxRecords, maxBytes, RulesOf(key.GroupId), signal.Set)
                .ConfigureAwait(false);
            if (locked is [])
            {
                return SharedRecords.Nothing();
            }

            var records = Read(partition, locked);
            var last = records.Acquired is [.., var range] ? range.Last.Value : -1;
            queue.Withhold(wanted.MemberId, locked.Where(message => message.Offset > last));
            return records;
        }
        catch (IOException)
        {
            // Clients repeat a fetch without a backoff.
            await signal.WaitAsync(TimeSpan.FromMilliseconds(100)).ConfigureAwait(false);
            return SharedRecords.Nothing(ShareError.NotLeader);
        }
    }

    public async Task<ShareError?> AcknowledgeAsync(SharePartitionKey key, string memberId, IReadOnlyList<Acknowledgement> acknowledgements)
    {
        try
        {
            if (await queues.FindAsync(key).ConfigureAwait(false) is not { } queue)
            {
                return null;
            }

            if (acknowledgements.Sum(static one => (double)one.Last.Value - one.First.Value + 1) > queue.LockCount)
            {
                return ShareError.InvalidRecordState;
            }

            var config = configOf(key.GroupId);
            var decisions = acknowledgements.SelectMany(Expand).ToList();
            return (config.IsRenewAllowed || !decisions.Exists(static one => one.Decision == LockDecision.Renew))
                && await queue.SettleAsync(memberId, decisions, config.RecordLockDurationMs).ConfigureAwait(false)
                    ? ShareError.None
                    : ShareError.InvalidRecordState;
        }
        catch (IOException)
        {
            return ShareError.NotLeader;
        }
    }

    /// <summary>Returns a group's queue; null if it has none, or if the service has stopped, which has ended its locks.</summary>
    public async Task<ISharedQueue?> TryFindAsync(SharePartitionKey key)
    {
        try
        {
            return await queues.FindAsync(key).ConfigureAwait(false);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static IEnumerable<(long Offset, LockDecision Decision)> Expand(Acknowledgement acknowledgement) =>
        Enumerable.Range(0, (int)(acknowledgement.Last - acknowledgement.First + 1)).Select(index => (
            acknowledgement.First.Value + index,
            acknowledgement.Types[acknowledgement.Types.Count == 1 ? 0 : index] switch
            {
                AcknowledgeType.Accept => LockDecision.Accept,
                AcknowledgeType.Release => LockDecision.Release,
                AcknowledgeType.Renew => LockDecision.Renew,

                // Every locked offset has a message, so a gap means that the client cannot read it.
                _ => LockDecision.Reject,
            }));

    /// <summary>Returns the batches with the first messages. They can end early, at the end of a segment.</summary>
    private static SharedRecords Read(Partition partition, IReadOnlyList<LockedMessage> locked)
    {
        var read = partition.Read(
            new Offset(locked[0].Offset), ReadBytes, ReadIsolation.Committed, atLeastOneBatch: true, LeaderEpoch.Unknown);
        try
        {
            if (read.Error == ReplicaError.None && read.Records.ReadHeaders(new Offset(locked[^1].Offset)) is [var first, ..] batches)
            {
                List<AcquiredRecords> ranges = [];
                foreach (var (offset, count) in locked.TakeWhile(message => message.Offset <= batches[^1].Last.Value))
                {
                    if (ranges is [.., var previous] && previous.DeliveryCount == count)
                    {
                        ranges[^1] = previous with { Last = new Offset(offset) };
                    }
                    else
                    {
                        ranges.Add(new(new Offset(offset), new Offset(offset), count));
                    }
                }

                return new(ShareError.None, read.Records.Between(first, batches[^1]), ranges);
            }
        }
        catch (IOException)
        {
            // It is reported below.
        }

        read.Records.Release();
        return SharedRecords.Nothing(partition.IsServing ? ShareError.Unreadable : ShareError.NotLeader);
    }

    private static bool IsIgnored(string name, string value) => name switch
    {
        GroupConfigs.ShareSessionTimeout or GroupConfigs.ShareHeartbeatInterval or GroupConfigs.ShareAssignmentInterval
            or GroupConfigs.ShareRecordLockDuration or GroupConfigs.SharePartitionMaxRecordLocks
            or GroupConfigs.ShareRenewAcknowledgeEnable => false,
        GroupConfigs.ShareAutoOffsetReset => value.Trim() != "earliest",
        GroupConfigs.ShareIsolationLevel => value.Trim() != "read_committed",
        _ => name.StartsWith("share.", StringComparison.Ordinal) || name.StartsWith("errors.", StringComparison.Ordinal),
    };

    private QueueLockRules RulesOf(string groupId)
    {
        var config = configOf(groupId);
        var ignored = queues.SettingsOf(groupId).Where(static one => IsIgnored(one.Key, one.Value)).Select(static one => one.Key);
        return new(config.RecordLockDurationMs, config.PartitionMaxRecordLocks, [.. ignored]);
    }
}
