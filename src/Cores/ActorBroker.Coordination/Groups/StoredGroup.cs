using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>What the log says of a group. Only committed records change it, in their order.</summary>
public sealed class StoredGroup
{
    private readonly Dictionary<TopicPartition, CommittedOffset> offsets = [];

    /// <summary>The last generation with its members and assignments; null when there was none yet, or when it was taken back.</summary>
    public GroupSnapshot? Snapshot { get; private set; }

    public IReadOnlyDictionary<TopicPartition, CommittedOffset> Offsets => offsets;

    public bool IsEmpty =>
        offsets.Count == 0 && Steering is null && Snapshot is null or { Generation: 0, ProtocolType.Length: 0, Members.Count: 0 };

    internal GroupSteering? Steering { get; private set; }

    /// <summary>Gets the partitions that no member may have.</summary>
    internal PartitionSelection Withheld { get; private set; } = PartitionSelection.None;

    /// <exception cref="ArgumentException">The members of a generation contradict each other: none of them is believed.</exception>
    internal void Apply(GroupRecord record)
    {
        switch (record)
        {
            case GroupRecord.Metadata metadata:
                Snapshot = null;
                Snapshot = Checked(metadata.Snapshot);
                break;
            case GroupRecord.MetadataTombstone:
                Snapshot = null;
                break;
            case GroupRecord.OffsetCommit commit:
                offsets[commit.Partition] = commit.Offset;
                break;
            case GroupRecord.OffsetTombstone tombstone:
                offsets.Remove(tombstone.Partition);
                break;
            case GroupRecord.Steering steering:
                Steering = steering.Value;
                Withheld = Steering?.FindWithheld() ?? PartitionSelection.None;
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(record), record, "Not a record of a group.");
        }
    }

    private static GroupSnapshot Checked(GroupSnapshot snapshot)
    {
        var (ids, instances) = (new HashSet<string>(), new HashSet<string>());
        foreach (var member in snapshot.Members)
        {
            if (!ids.Add(member.MemberId) || (member.GroupInstanceId is { } instance && !instances.Add(instance)))
            {
                throw new ArgumentException($"member '{member.MemberId}' is listed twice", nameof(snapshot));
            }
        }

        return snapshot;
    }
}
