using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>
/// Moves a group's offsets to their topic's current name, so that a new topic with the earlier name cannot overwrite them. It compares
/// states, so a coordinator that has missed a deletion or an undelete catches up.
/// </summary>
internal sealed class OffsetRenaming(
    string groupId, StoredGroup stored, ITopicRenames? renames, CoordinatorEffects<GroupRecord, GroupReply> effects,
    UndecidedRecords<GroupRecord> undecided)
{
    /// <summary>The version at which no offset had an outdated name.</summary>
    private object? settled;

    /// <summary>Gets the committed offsets under their topics' current names, even before they have moved.</summary>
    public IReadOnlyDictionary<TopicPartition, CommittedOffset> Current => IsSettled ? stored.Offsets : Relocate(stored.Offsets);

    private bool IsSettled => renames?.Version is not { } version || ReferenceEquals(version, settled);

    /// <summary>Returns the partition of a commit under its topic's current name.</summary>
    public TopicPartition PartitionOf(GroupRecord.OffsetCommit commit) =>
        renames?.FindMoved(commit.Partition.Topic, commit.Offset) is var (name, _)
            ? new(name, commit.Partition.Partition) : commit.Partition;

    /// <summary>Moves the offsets of a commit that started before its topic got another name.</summary>
    public void OnWritten(IReadOnlyList<GroupRecord> records)
    {
        if (renames?.Version is not null
            && records.OfType<GroupRecord.OffsetCommit>().Any(commit => PartitionOf(commit) != commit.Partition))
        {
            settled = null;
            Follow();
        }
    }

    /// <summary>Writes the moves that are due, if an event reads or changes the stored offsets.</summary>
    public void Before(CoordinatorEvent happened)
    {
        if (happened is GroupRequest.CommitOffsets or GroupRequest.DeleteOffsets or GroupRequest.Steer or GroupRequest.ReadProgress
            or CoordinatorEvent.Sweep or CoordinatorEvent.TopicsDeleted or CoordinatorEvent.TopicsRenamed)
        {
            Follow();
        }
    }

    /// <summary>Returns the offsets of deleted topics that were destroyed while the group had no coordinator.</summary>
    public IEnumerable<TopicPartition> FindOrphans() => stored.Offsets
        .Where(one => HiddenTopicName.Matches(one.Key.Topic) && renames?.Exists(one.Key.Topic) == false
            && renames.FindMoved(one.Key.Topic, one.Value) is null)
        .Select(static one => one.Key);

    private void Follow()
    {
        if (IsSettled)
        {
            return;
        }

        var version = renames!.Version;
        var known = WithWritesInFlight();
        var wanted = Relocate(known);

        // A tombstone would cancel the offset of a transaction that is still open.
        var open = effects.InFlightUndecided.Concat(undecided.All).OfType<GroupRecord.OffsetCommit>()
            .Select(static commit => commit.Partition).ToHashSet();
        List<GroupRecord> records =
        [
            .. wanted.Where(one => known.GetValueOrDefault(one.Key) != one.Value)
                .Select(one => new GroupRecord.OffsetCommit(groupId, one.Key, one.Value)),
            .. known.Keys.Where(one => !wanted.ContainsKey(one) && !open.Contains(one))
                .Select(one => new GroupRecord.OffsetTombstone(groupId, one)),
        ];
        if (records.Count > 0)
        {
            effects.Write(records, []);
        }
        else if (!stored.Offsets.Any(one => renames.FindMoved(one.Key.Topic, one.Value) is not null))
        {
            settled = version;
        }
    }

    private Dictionary<TopicPartition, CommittedOffset> WithWritesInFlight()
    {
        var known = new Dictionary<TopicPartition, CommittedOffset>(stored.Offsets);
        foreach (var record in effects.InFlight.Except<GroupRecord>(effects.InFlightUndecided, ReferenceEqualityComparer.Instance))
        {
            if (record is GroupRecord.OffsetCommit commit)
            {
                known[commit.Partition] = commit.Offset;
            }
            else if (record is GroupRecord.OffsetTombstone tombstone)
            {
                known.Remove(tombstone.Partition);
            }
        }

        return known;
    }

    private Dictionary<TopicPartition, CommittedOffset> Relocate(IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets)
    {
        var byTarget = offsets.ToLookup(one => renames!.FindMoved(one.Key.Topic, one.Value));
        var result = byTarget[null].ToDictionary();
        foreach (var group in byTarget.Where(static group => group.Key is not null))
        {
            var (name, id) = group.Key!.Value;
            foreach (var (from, offset) in group)
            {
                var to = new TopicPartition(name, from.Partition);
                var isOutdated = result.TryGetValue(to, out var other) && (other.TopicId == id || other.TopicId == TopicId.Zero)
                    && other.CommitTimestampMs > offset.CommitTimestampMs;
                result[to] = isOutdated ? other! : offset with { TopicId = id };
            }
        }

        return result;
    }
}
