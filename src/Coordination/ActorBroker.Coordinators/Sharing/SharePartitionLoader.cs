using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>What a leader knows of a share partition when it begins.</summary>
/// <param name="State">Null when there was an error.</param>
/// <param name="Duplicates">The ids that there were; null while records have none.</param>
/// <param name="StartOffset">Where the group continues or starts; unknown if the log has closed.</param>
internal sealed record LoadedSharePartition(ShareError Error, ShareState? State, DuplicateWindow? Duplicates, Offset StartOffset = default)
{
    public LogBreak? Break { get; init; }
}

/// <summary>Finds what a new leader has to know of a share partition.</summary>
internal static class SharePartitionLoader
{
    public static async Task<LoadedSharePartition> LoadAsync(SharePartitionKey key, Partition partition, LeaderEpoch epoch, ShareGroupConfig config, SharePartitionParts parts)
    {
        var takeover = new ShareTakeover(parts.States, key, partition, epoch);
        var (reply, truncation) = await takeover.ReadAsync(isQueue: false).ConfigureAwait(false);
        if (reply is not { Error: CoordinatorError.None, State: { } state })
        {
            return new LoadedSharePartition(reply.Error.ToShareError(isReading: true), null, null);
        }

        var nowMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        try
        {
            var duplicates = config.DuplicateIdHeader.Length == 0
                ? null
                : await Task.Run(() => ReadIdsAsync(partition, config, state, nowMs)).ConfigureAwait(false);
            var start = state.StartOffset == Offset.Unknown && partition.Offsets is { } offsets
                ? await FindStartAsync(offsets, config, nowMs).ConfigureAwait(false)
                : state.StartOffset;
            return new LoadedSharePartition(ShareError.None, state, duplicates, start) { Break = truncation };
        }
        catch (RemoteReadException)
        {
            return new LoadedSharePartition(ShareError.Unreadable, null, null);
        }
    }

    /// <summary>Where a group begins that has never read the partition.</summary>
    public static async Task<Offset> FindStartAsync(PartitionOffsets offsets, ShareGroupConfig config, long nowMs)
    {
        if (config.Start != ShareGroupStart.ByDuration)
        {
            return config.Start == ShareGroupStart.Earliest ? offsets.Earliest.Offset : await FindLatestAsync().ConfigureAwait(false);
        }

        try
        {
            var startMs = Math.Max(0, nowMs - (long)config.StartAge.TotalMilliseconds);
            var found = (await offsets.ForTimestampAsync(startMs, ReadIsolation.LogEnd).ConfigureAwait(false)).Offset;
            if (found != Offset.Unknown && found < offsets.Latest(ReadIsolation.HighWatermark).Offset)
            {
                return found;
            }

            // An earlier leader may have acknowledged a record that is above this leader's high watermark.
            var latest = await FindLatestAsync().ConfigureAwait(false);
            return found == Offset.Unknown ? latest : Offset.Min(found, latest);
        }
        catch (IOException)
        {
            return offsets.Earliest.Offset;
        }

        Task<Offset> FindLatestAsync() => offsets.LatestAfterTakeoverAsync(config.ToIsolation());
    }

    private static async Task<DuplicateWindow> ReadIdsAsync(Partition partition, ShareGroupConfig config, ShareState state, long nowMs)
    {
        try
        {
            return await EarlierIds.ReadAsync(partition, config, state, nowMs).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or RemoteReadException))
        {
            return new DuplicateWindow(config.DuplicateWindowMs);
        }
    }
}
