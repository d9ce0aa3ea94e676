using ActorBroker.Model.Figures;

namespace ActorBroker.Node.Lag;

/// <summary>What successive measurements show about a group in one partition. Times are in milliseconds since 1970.</summary>
/// <param name="Next">The first unread record at the last measurement, or the log's end.</param>
/// <param name="StalledSinceMs">Since when unread records have waited at this position; null if there are none.</param>
/// <param name="SubscriptionSinceMs">Since when <see cref="Position.IsSubscribed"/> has had its value.</param>
/// <param name="Deleted">The offsets that were deleted unread.</param>
/// <param name="DeletedSeenMs">When the position was last seen below the log's start.</param>
internal sealed record PartitionProgress(
    Position Position, long Next, long? StalledSinceMs, long SubscriptionSinceMs, long Deleted, long DeletedSeenMs)
{
    /// <summary>A consumer jumps over deleted records by itself, so the loss is still reported for this long.</summary>
    private const long LossRetentionMs = 60 * 60 * 1000;

    /// <summary>An older position is not new to the group, but only to this coordinator.</summary>
    private const long MaxNewPositionAgeMs = 30_000;

    /// <summary>Gets whether the deleted offsets were gone before they were first measured, so that their content is unknown.</summary>
    public bool IsUnseen { get; init; }

    /// <param name="before">The previous result, if any.</param>
    /// <param name="previousMs">The time of the previous measurement. The present position cannot be known to be older.</param>
    public static PartitionProgress Of(PartitionProgress? before, Position position, Backlog backlog, long previousMs, long nowMs)
    {
        var isUnmoved = before?.Position.Progress == position.Progress;
        long? stalledSinceMs = backlog.Records <= position.OtherFinished ? null
            : isUnmoved && before!.StalledSinceMs is { } known ? known
            : Math.Min(nowMs, Math.Max(previousMs, Math.Max(position.WrittenMs, backlog.NextTimestampMs)));
        var subscriptionSinceMs = before is null ? previousMs
            : before.Position.IsSubscribed == position.IsSubscribed ? before.SubscriptionSinceMs
            : nowMs;

        // Between the position and the next record there are only markers and the like, whose deletion loses nothing.
        var next = isUnmoved && before!.Next < backlog.Start ? before.Next : backlog.Next;
        var deleted = isUnmoved ? backlog.Start - next : backlog.Start - position.Offset;
        if (!isUnmoved && deleted > 1)
        {
            next = position.Offset;
        }
        else if (!isUnmoved)
        {
            // A single offset that was never seen is most likely the marker after the group's last record.
            deleted = 0;
        }

        if (deleted > 0)
        {
            return new(position, next, stalledSinceMs, subscriptionSinceMs, deleted, nowMs)
            {
                IsUnseen = before is null
                    ? position.WrittenMs < Math.Max(previousMs, nowMs - MaxNewPositionAgeMs)
                    : before.IsUnseen && before.Deleted == deleted,
            };
        }

        // A position that moves without members was reset by an operator, which acknowledges the loss.
        var isRemembered = before is { Deleted: > 0 } && nowMs - before.DeletedSeenMs < LossRetentionMs
            && (isUnmoved || position.IsSubscribed);
        return new(position, next, stalledSinceMs, subscriptionSinceMs, isRemembered ? before!.Deleted : 0, before?.DeletedSeenMs ?? 0)
        {
            IsUnseen = isRemembered && before!.IsUnseen,
        };
    }
}
