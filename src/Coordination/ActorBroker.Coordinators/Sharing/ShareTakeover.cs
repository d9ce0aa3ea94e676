using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Reads a share group's or a queue's state for a leader, without the progress in records that its log has lost.</summary>
/// <remarks>
/// The state's leader epoch identifies the log that it describes. A leader's read overwrites that epoch, so the state is inspected and
/// corrected first. A crash between any two steps can only cause redeliveries.
/// </remarks>
internal sealed class ShareTakeover(ShareStates states, SharePartitionKey key, Partition partition, LeaderEpoch epoch)
{
    /// <param name="isQueue">Whether no operator can have set a start offset beyond the end of the log.</param>
    public async Task<(ShareStateReply Reply, LogBreak? Break)> ReadAsync(bool isQueue)
    {
        var reply = await ReadAsAsync(LeaderEpoch.Unknown).ConfigureAwait(false);
        if (reply.State is not { } inspected)
        {
            return (reply, null);
        }

        if (partition.Offsets is not { } offsets || offsets.LeaderEpoch != epoch || inspected.LeaderEpoch > epoch)
        {
            return (new(CoordinatorError.FencedLeaderEpoch), null);
        }

        var writer = FindWriter(inspected);
        var end = isQueue || (writer != LeaderEpoch.Unknown && writer < epoch) ? offsets.SharedEndWith(writer) : new(long.MaxValue);
        if (inspected.DeliveredEnd <= end)
        {
            // The previous leader can write until this read fences it.
            reply = await ReadAsAsync(epoch).ConfigureAwait(false);
        }

        return reply.State is { } state && state.StateEpoch == inspected.StateEpoch && state.DeliveredEnd > end
            ? (await TruncateAsync(state, end).ConfigureAwait(false), LogBreak.Between(partition.Id, state.DeliveredEnd.Value, end.Value))
            : (reply, null);
    }

    /// <summary>Epoch 0 is also that of a state that an operator, a cluster link or a restore has set, and no leader has read.</summary>
    private LeaderEpoch FindWriter(ShareState state) =>
        state.LeaderEpoch.Value > 0 || (state.WrittenMs != state.CreatedMs && states.Cluster?.Image.FindMirror(partition.TopicId) is null)
            ? state.LeaderEpoch
            : LeaderEpoch.Unknown;

    private Task<ShareStateReply> ReadAsAsync(LeaderEpoch reader) => states.AskAsync(key, new ShareStateRequest.Read(default, reader));

    /// <summary>Starts a new state epoch, because a write cannot undo an acknowledgement.</summary>
    private async Task<ShareStateReply> TruncateAsync(ShareState state, Offset end)
    {
        var stateEpoch = state.StateEpoch + 1;
        var start = Offset.Min(state.StartOffset, end);
        var kept = state.Batches.Where(batch => batch.First < end)
            .Select(batch => batch with { Last = Offset.Min(batch.Last, end - 1) }).ToList();
        var finished = (int)kept.Where(static batch => batch.State.IsFinal()).Sum(static batch => batch.Count);
        var reply = await states.AskAsync(key, new ShareStateRequest.Initialize(default, stateEpoch, start)).ConfigureAwait(false);
        if (reply.Error == CoordinatorError.None)
        {
            var write = new ShareStateRequest.Write(default, stateEpoch, epoch, start, finished, kept) { Checkpoint = state.Checkpoint };
            reply = await states.AskAsync(key, write).ConfigureAwait(false);
        }

        return reply.Error == CoordinatorError.None ? await ReadAsAsync(epoch).ConfigureAwait(false) : reply;
    }
}
