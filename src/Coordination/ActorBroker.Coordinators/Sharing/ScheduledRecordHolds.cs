using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>
/// Makes <c>retention.ms</c> count from a scheduled record's delivery time, until its share group has finished it. Every replica applies
/// retention itself, so every replica searches its own log. This class is thread-safe.
/// </summary>
/// <param name="intervalMs">The time between two retention checks.</param>
internal sealed class ScheduledRecordHolds(ClusterState cluster, ShareStates states, TimeProvider time, long intervalMs, ILogger logger)
{
    private const long WarningIntervalMs = 3_600_000;

    private readonly ConditionalWeakTable<Partition, Hold> holds = [];
    private readonly Lock gate = new();
    private (object? Configs, SchedulingGroup[] Groups) known = (null, []);

    /// <summary>Searches run one after another, because each can read a group's whole backlog.</summary>
    private Task searches = Task.CompletedTask;

    /// <summary>Returns the result of the last search, which holds everything that it has not seen, and starts the next.</summary>
    public long FindHeldOffset(Partition partition)
    {
        lock (gate)
        {
            var groups = FindGroups();
            if (groups is [] || partition.Config.RetentionMs < 0 || !partition.Config.CleanupPolicy.HasFlag(CleanupPolicy.Delete)
                || cluster.Image.FindTopic(TopicName.ShareGroupState) is null)
            {
                return long.MaxValue;
            }

            if (!holds.TryGetValue(partition, out var hold) || !hold.Groups.SequenceEqual(groups) || hold.Epoch != partition.LeaderEpoch)
            {
                holds.AddOrUpdate(partition, hold = new(groups, partition.LeaderEpoch));
            }

            if (hold.Search.IsCompleted && time.NowMs() >= hold.NextSearchMs && partition.HighWatermark > partition.LogStartOffset)
            {
                hold.NextSearchMs = time.NowMs() + (intervalMs / 2);
                searches = hold.Search = SearchAsync(partition, hold, searches);
            }

            return hold.From;
        }
    }

    private static bool HasLaterTime(RecordBatchView batch, ReadOnlySpan<byte> name, long timeMs)
    {
        if (BatchRecords.TryOpen(batch, ValidationOptions.DefaultMaxDecompressedBytes, out var opened) != RecordsProblem.None)
        {
            return false;
        }

        using var records = opened;
        while (records.MoveNext())
        {
            foreach (var header in records.Current.Headers)
            {
                if (header.Key.SequenceEqual(name) && RecordScheduler.TryReadTime(header.Value.Bytes, out var atMs) && atMs > timeMs)
                {
                    return true;
                }
            }
        }

        return false;
    }

    private SchedulingGroup[] FindGroups()
    {
        var configs = cluster.Image.Configs;
        if (!ReferenceEquals(configs, known.Configs))
        {
            var groups = from entry in configs
                         where entry.Key.Type == ConfigResourceType.Group
                         let header = entry.Value.GetValueOrDefault(GroupConfigs.ShareDeliveryTimeHeader, "").Trim()
                         where header != ""
                         orderby entry.Key.Name
                         select new SchedulingGroup(entry.Key.Name, header);
            known = (configs, [.. groups]);
        }

        return known.Groups;
    }

    /// <summary>A failure leaves the hold where it was.</summary>
    private async Task SearchAsync(Partition partition, Hold hold, Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var held = partition.HighWatermark;
        foreach (var group in hold.Groups)
        {
            var key = new SharePartitionKey(group.Id, new TopicIdPartition(partition.TopicId, partition.Id.Partition));
            var reply = await states.AskAsync(key, new ShareStateRequest.Summarize(default)).ConfigureAwait(false);
            if (reply.Error != CoordinatorError.None)
            {
                return;
            }

            if (reply.State is { } state)
            {
                // A reset of the group's offsets starts a new state epoch.
                var searched = hold.Searched.GetValueOrDefault((group.Id, state.StateEpoch));
                var from = Offset.Max(searched, Offset.Max(state.StartOffset, partition.LogStartOffset));
                var first = await FindScheduledAsync(partition, hold, group, from, held).ConfigureAwait(false);
                hold.Searched[(group.Id, state.StateEpoch)] = first;
                held = Offset.Min(held, first);
            }
        }

        lock (gate)
        {
            hold.From = held.Value;
        }
    }

    /// <summary>Returns the first offset that may have a scheduled record within its retention.</summary>
    private async Task<Offset> FindScheduledAsync(Partition partition, Hold hold, SchedulingGroup group, Offset from, Offset end)
    {
        var reader = new BatchReader(partition, ReadIsolation.HighWatermark);
        var name = Encoding.UTF8.GetBytes(group.Header);
        var expiredMs = time.ExpiryNowMs() - partition.Config.RetentionMs;
        for (var before = Offset.Unknown; from != before && from < end;)
        {
            before = from;
            await reader.ReadAsync(from, (bounds, batch) =>
            {
                var isFree = batch.IsControl || !HasLaterTime(batch, name, expiredMs);
                if (!isFree && batch.MaxTimestamp < expiredMs && partition.IsServing && time.NowMs() >= hold.NextWarningMs)
                {
                    hold.NextWarningMs = time.NowMs() + WarningIntervalMs;
                    CoordinatorTrace.RetentionHeld(logger, partition.Id, from.Value, group.Id);
                }

                from = isFree ? bounds.Last + 1 : from;
                return isFree;
            }).ConfigureAwait(false);
        }

        return from;
    }

    private sealed record SchedulingGroup(string Id, string Header);

    private sealed record Hold(SchedulingGroup[] Groups, LeaderEpoch Epoch)
    {
        public Dictionary<(string Group, int StateEpoch), Offset> Searched { get; } = [];

        public Task Search { get; set; } = Task.CompletedTask;

        public long NextSearchMs { get; set; }

        public long NextWarningMs { get; set; }

        public long From { get; set; }
    }
}
