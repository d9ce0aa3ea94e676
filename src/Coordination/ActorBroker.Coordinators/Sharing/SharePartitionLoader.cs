using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>What a leader knows of a share partition when it begins.</summary>
/// <param name="State">Null when there was an error.</param>
/// <param name="Duplicates">The ids that there were; null while records have none.</param>
internal sealed record LoadedSharePartition(ShareError Error, ShareState? State, DuplicateWindow? Duplicates);

/// <summary>Finds what a new leader has to know of a share partition.</summary>
internal static class SharePartitionLoader
{
    public static async Task<LoadedSharePartition> LoadAsync(SharePartitionKey key, Partition partition, LeaderEpoch epoch, ShareGroupConfig config, SharePartitionParts parts)
    {
        var reply = await parts.States.AskAsync(key, new ShareStateRequest.Read(default, epoch)).ConfigureAwait(false);
        if (reply is not { Error: CoordinatorError.None, State: { } state })
        {
            return new LoadedSharePartition(reply.Error.ToShareError(isReading: true), null, null);
        }

        var nowMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var duplicates = config.DuplicateIdHeader.Length == 0 ? null : await Task.Run(() => ReadIds(partition, config, state, nowMs)).ConfigureAwait(false);
        return new LoadedSharePartition(ShareError.None, state, duplicates);
    }

    private static DuplicateWindow ReadIds(Partition partition, ShareGroupConfig config, ShareState state, long nowMs)
    {
        try
        {
            return EarlierIds.Read(partition, config, state, nowMs);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return new DuplicateWindow(config.DuplicateWindowMs);
        }
    }
}
