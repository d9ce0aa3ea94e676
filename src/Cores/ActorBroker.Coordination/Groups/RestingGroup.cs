using System.Collections.Concurrent;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>What remains of a <see cref="ModernGroup"/> without members.</summary>
/// <param name="Log">Its immutable durable state.</param>
internal record IdleGroup(GroupType Type, object Log)
{
    /// <summary>Gets whether the group has state for a topic that no longer exists.</summary>
    public virtual bool HasDeletedTopics => false;

    public virtual int Bytes => 256;
}

/// <summary>A group of any type without members, with 40 bytes for each offset.</summary>
internal sealed class RestingGroup : RestingCore<GroupRecord, GroupReply>
{
    private const int OffsetBytes = 40;

    /// <summary>For so long after its last rebalance, an empty group can still be explained.</summary>
    private const long HistoryRetentionMs = 60 * 60 * 1000;

    private readonly PackedOffset[] offsets;
    private readonly GroupSnapshot? snapshot;
    private readonly IdleGroup? modern;
    private readonly long dueAtMs;
    private RebalanceHistory? history;

    /// <param name="shiftMs">Is added to the times that decide an expiry.</param>
    public RestingGroup(string id, StoredGroup stored, IdleGroup? modern, RebalanceHistory? history, long retentionMs, long shiftMs)
        : base(id)
    {
        this.modern = modern;
        this.history = history;
        snapshot = stored.Snapshot?.Shift(shiftMs);
        offsets = new PackedOffset[stored.Offsets.Count];
        dueAtMs = offsets is [] && modern?.Type != GroupType.Share ? long.MinValue : long.MaxValue;
        var emptiedAtMs = modern is null && snapshot is { ProtocolType.Length: > 0, StateTimestampMs: >= 0 and var atMs } ? atMs : -1;
        var index = 0;
        foreach (var (partition, unshifted) in stored.Offsets)
        {
            var offset = unshifted.Shift(shiftMs);
            offsets[index++] = new(partition, offset);
            Recency = Math.Max(Recency, offset.CommitTimestampMs);
            var startMs = emptiedAtMs >= 0 ? emptiedAtMs : offset.CommitTimestampMs;
            dueAtMs = Math.Min(dueAtMs, offset.ExpireTimestampMs ?? long.CreateSaturating((Int128)startMs + retentionMs));
        }
    }

    public OutsideCommits? Outside { get; set; }

    public GroupType Type => modern?.Type ?? GroupType.Classic;

    public override CoordinatorOverview Overview => new GroupOverview(
        Id, modern is null ? snapshot?.ProtocolType ?? "" : GroupTypeNames.Of(modern.Type), GroupState.Empty, Type);

    /// <summary>Gets the time of the last commit, or 0.</summary>
    public long Recency { get; }

    public IEnumerable<(TopicPartition Partition, Offset Offset)> Positions =>
        offsets.Where(static one => !HiddenTopicName.Matches(one.Topic)).Select(static one => (one.Partition, one.Offset));

    public int PositionCount => offsets.Length;

    protected override int ContentBytes
    {
        get
        {
            var bytes = 56 + (OffsetBytes * offsets.Length) + (snapshot is null ? 0 : 128) + (modern?.Bytes ?? 0) + (history?.Bytes ?? 0);
            foreach (var offset in offsets)
            {
                bytes += offset.ExtraBytes;
            }

            return bytes;
        }
    }

    public override bool IsDue(long nowMs) => nowMs >= dueAtMs || modern is { HasDeletedTopics: true };

    public override bool Uses(IReadOnlySet<string> topics)
    {
        string? previous = null;
        foreach (var offset in offsets)
        {
            if (!ReferenceEquals(offset.Topic, previous) && topics.Contains(previous = offset.Topic))
            {
                return true;
            }
        }

        return modern is { HasDeletedTopics: true };
    }

    public override void Trim(long nowMs)
    {
        history = nowMs - history?.LastChangeMs > HistoryRetentionMs ? null : history;
        Outside = Outside?.IsRecent(nowMs) == true ? Outside : null;
    }

    public override void Restore(CoordinatorCore<GroupRecord, GroupReply> core, long shiftMs)
    {
        if (snapshot is not null)
        {
            core.Apply(new GroupRecord.Metadata(Id, snapshot.Shift(shiftMs)));
        }

        foreach (var offset in offsets)
        {
            core.Apply(new GroupRecord.OffsetCommit(Id, offset.Partition, offset.Unpack().Shift(shiftMs)));
        }

        ((GroupCore)core).Restore(modern, history, Outside);
    }

    /// <summary>A topic's name and id, which all groups share.</summary>
    private sealed record SharedTopic(string Name, TopicId Id)
    {
        private const int MaxShared = 20_000;

        private static readonly ConcurrentDictionary<(string, TopicId), SharedTopic> Shared = [];
        private static int added;

        public static SharedTopic Of(string name, TopicId id) => Shared.GetOrAdd((name, id), static key =>
        {
            // Deleted topics must not accumulate. Groups keep the instances that they have.
            if (Interlocked.Increment(ref added) % MaxShared == 0)
            {
                Shared.Clear();
            }

            return new(key.Item1, key.Item2);
        });
    }

    private sealed record RareFields(string Metadata, long? ExpireTimestampMs);

    private readonly struct PackedOffset(TopicPartition partition, CommittedOffset offset)
    {
        private readonly SharedTopic topic = SharedTopic.Of(partition.Topic, offset.TopicId);
        private readonly RareFields? rare =
            offset is { Metadata.Length: 0, ExpireTimestampMs: null } ? null : new(offset.Metadata, offset.ExpireTimestampMs);

        private readonly long committedAtMs = offset.CommitTimestampMs;
        private readonly int index = partition.Partition;
        private readonly int leaderEpoch = offset.LeaderEpoch.Value;
        private readonly long position = offset.Offset.Value;

        public string Topic => topic.Name;

        public TopicPartition Partition => new(topic.Name, index);

        public Offset Offset => new(position);

        public int ExtraBytes => rare is null ? 0 : 64 + (2 * rare.Metadata.Length);

        public CommittedOffset Unpack() =>
            new(Offset, new(leaderEpoch), rare?.Metadata ?? "", committedAtMs, rare?.ExpireTimestampMs) { TopicId = topic.Id };
    }
}

internal static class GroupTypeNames
{
    private static readonly Dictionary<GroupType, string> Names =
        Enum.GetValues<GroupType>().ToDictionary(static type => type, static type => $"{type}".ToLowerInvariant());

    /// <summary>Returns the protocol type with which lists show a group that is not a classic one.</summary>
    public static string Of(GroupType type) => Names[type];
}
