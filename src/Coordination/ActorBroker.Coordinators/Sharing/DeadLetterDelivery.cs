using ActorBroker.Coordination.Sharing;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Brings what one share partition gives up to its dead-letter topic, one batch after the other, and tries again while the topic takes nothing. Belongs to the partition's actor, which gives it the messages that it sends there.</summary>
internal sealed class DeadLetterDelivery(SharePartitionKey key, Partition partition, SharePartitionParts parts, IActorContext context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly IActorRef owner = context.Self;
    private readonly ILogger logger = ActorLogger.Of(context);

    /// <summary>Why the topic took nothing the last time.</summary>
    private string? problem;

    /// <summary>Whether dead letters are on their way, or will be tried again.</summary>
    public bool IsUnderWay { get; private set; }

    /// <summary>To the owner, for <see cref="TryArchive"/>.</summary>
    public sealed record Tried(Offset First, DeadLettersWritten Written);

    /// <summary>To the owner, for <see cref="EndPause"/>.</summary>
    public sealed record PauseOver
    {
        public static PauseOver Instance { get; } = new();
    }

    /// <summary>Sends what there is, unless something is on its way.</summary>
    public void Send(SharePartition core)
    {
        if (!IsUnderWay && core.FindDeadLetters() is { } letters)
        {
            IsUnderWay = true;
            parts.DeadLetters.WriteAsync(key.GroupId, partition, letters, parts.ConfigOf(key.GroupId).DeadLetters)
                .PipeTo(owner, owner, written => new Tried(letters.First, written), error => new Tried(letters.First, new DeadLettersWritten(Offset.Unknown, error.Message)));
        }
    }

    /// <summary>What came of the last batch.</summary>
    /// <returns>Whether the group is done with some records more.</returns>
    public bool TryArchive(SharePartition core, Tried tried)
    {
        var (first, written) = tried;
        if (written.Problem is { } found && found != problem)
        {
            CoordinatorTrace.DeadLettersWait(logger, key.GroupId, partition.Id, parts.ConfigOf(key.GroupId).DeadLetters?.Topic, found);
        }

        problem = written.Problem;
        if (written.Last == Offset.Unknown)
        {
            core.DropBelow(partition.LogStartOffset);
            context.RemindAfter(Pause, PauseOver.Instance);
            return false;
        }

        IsUnderWay = false;
        core.Archive(first, written.Last);
        return true;
    }

    public void EndPause() => IsUnderWay = false;
}
