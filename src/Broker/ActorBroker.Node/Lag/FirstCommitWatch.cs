using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Node.Lag;

/// <summary>Finds the partitions in which a group's first commit is overdue. Not thread-safe.</summary>
/// <remarks>
/// A consumer that starts at the end need not commit until a record arrives. Older records therefore count only if the group has
/// no position at all.
/// </remarks>
internal sealed class FirstCommitWatch
{
    private Dictionary<TopicPartition, (long FirstEnd, long? DueSinceMs)> watched = [];

    /// <param name="logs">The bounds of the logs, in the order of <see cref="GroupProgress.Uncommitted"/>; null where unknown.</param>
    public List<TopicPartition> Observe(GroupProgress group, ReadOnlySpan<Backlog?> logs, long nowMs, long limitMs)
    {
        var before = watched;
        watched = new(logs.Length);
        List<TopicPartition> overdue = [];
        for (var index = 0; index < logs.Length; index++)
        {
            if (logs[index] is not { } log)
            {
                continue;
            }

            var partition = group.Uncommitted[index];
            var (firstEnd, dueSinceMs) = before.GetValueOrDefault(partition, (log.End, null));
            var isDue = log.End > log.Start && (log.End > firstEnd || group.Positions.Count == 0);
            dueSinceMs = isDue ? dueSinceMs ?? nowMs : null;
            watched[partition] = (firstEnd, dueSinceMs);
            if (nowMs - dueSinceMs >= limitMs)
            {
                overdue.Add(partition);
            }
        }

        return overdue;
    }
}
