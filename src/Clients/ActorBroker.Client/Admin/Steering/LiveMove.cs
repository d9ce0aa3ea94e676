using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>The steps that a live reset and a skip share. Each step can be repeated, so an interrupted move continues.</summary>
internal sealed class LiveMove(SteeringChannel channel, string group)
{
    /// <summary>Returns the group's state, with the move that an earlier run of the same request has left behind.</summary>
    /// <param name="partitions">Null if the request does not name any.</param>
    /// <exception cref="KafkaException">The group cannot be steered, or has another unfinished move.</exception>
    public async Task<SteeringStatus> InspectAsync(string request, PartitionSelection? partitions)
    {
        var status = await channel.SendAsync(SteeringAction.Describe, partitions ?? PartitionSelection.All).ConfigureAwait(false);
        return status.Steering?.Move switch
        {
            { } other when other.Request != request || partitions?.Equals(other.ToSelection()) == false => throw Rejected(
                $"Group {group} has an unfinished '{other.Request}' for {other.ToSelection().Describe()}. Run that again to finish it, or "
                + "resume the group to cancel it."),
            null when status.Obstacle is { } obstacle => throw Rejected($"Group {group} cannot be moved while it runs: {obstacle}."),
            _ => status,
        };
    }

    /// <summary>Stores a move unless it is pending, and waits until nothing can commit its partitions or it has been applied.</summary>
    public async Task<SteeringStatus> ReleaseAsync(PendingMove move, bool isPending)
    {
        if (!isPending)
        {
            await channel.SendAsync(SteeringAction.Begin, move).ConfigureAwait(false);
        }

        return await channel.WaitAsync(move.ToSelection(), status =>
            status.Steering?.Move is not { } stored || stored.Id != move.Id
                ? throw Rejected($"Another command has finished or cancelled '{move.Request}'.")
            : stored.IsApplied ? null
            : status.Obstacle is { } obstacle ? throw Rejected($"Group {group} cannot be moved: {obstacle}. Resume it to cancel the move.")
            : status.ReleaseBlocker).ConfigureAwait(false);
    }

    /// <summary>Commits the offsets. Returns false if the group has changed since it released the partitions.</summary>
    public async Task<bool> TryApplyAsync(PendingMove move)
    {
        try
        {
            await channel.SendAsync(SteeringAction.Apply, move).ConfigureAwait(false);
            return true;
        }
        catch (KafkaException error) when (error.Error == ErrorCode.RebalanceInProgress)
        {
            return false;
        }
    }

    /// <summary>Waits until the members have their partitions again, and forgets the move.</summary>
    /// <remarks>The move stays until then, so that the same request does not start a second one after an interruption.</remarks>
    public async Task FinishAsync(PendingMove move)
    {
        await WaitUntilAssignedAsync(move.ToSelection()).ConfigureAwait(false);
        await channel.SendAsync(SteeringAction.Finish, move).ConfigureAwait(false);
    }

    /// <summary>Resumes the partitions of a move that was not applied.</summary>
    public Task CancelAsync(PendingMove move) => channel.SendAsync(SteeringAction.Finish, move);

    public Task WaitUntilAssignedAsync(PartitionSelection partitions) =>
        channel.WaitAsync(partitions, static status => status.IsAssigned ? null : "the members to get their partitions back");

    private static KafkaException Rejected(string message) => new(ErrorCode.InvalidRequest, message);
}
