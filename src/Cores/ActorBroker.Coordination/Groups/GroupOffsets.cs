using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>
/// What is asked of a group's offsets. An offset is true only when its record is committed; until then its partition counts as
/// pending, so that it does not expire under the commit's feet.
/// </summary>
internal sealed class GroupOffsets(
    string groupId, StoredGroup stored, GroupSettings settings, CoordinatorEffects<GroupRecord, GroupReply> effects, UndecidedRecords<GroupRecord> undecided)
{
    public OffsetRenaming Renaming { get; } = new(groupId, stored, settings.Renames, effects, undecided);

    /// <param name="fenced">The partitions whose offsets are ignored. An error would end consumers that commit while they revoke.</param>
    public void Commit(GroupRequest.CommitOffsets request, IOffsetRules rules, HashSet<TopicPartition>? fenced, long nowMs)
    {
        var error = rules.CheckCommit(request, nowMs);
        if (error != CoordinatorError.None)
        {
            effects.Reply(request.Token, GroupReply.Refuse(request, error));
            return;
        }

        var errors = new CoordinatorError[request.Offsets.Count];
        var records = new List<GroupRecord>(errors.Length);
        for (var i = 0; i < errors.Length; i++)
        {
            var offset = request.Offsets[i];
            if (offset.Metadata?.Length > settings.OffsetMetadataMaxBytes)
            {
                errors[i] = CoordinatorError.OffsetMetadataTooLarge;
                continue;
            }

            if (fenced?.Contains(offset.Partition) == true)
            {
                continue;
            }

            var committedAtMs = offset.CommitTimestampMs ?? nowMs;
            long? expiresAtMs = request.RetentionMs is { } retentionMs ? committedAtMs + DurationLimit.Clamp(retentionMs) : null;
            records.Add(new GroupRecord.OffsetCommit(groupId, offset.Partition,
                new CommittedOffset(offset.Offset, offset.LeaderEpoch, offset.Metadata ?? "", committedAtMs, expiresAtMs) { TopicId = offset.TopicId }));
        }

        if (records.Count == 0)
        {
            effects.Reply(request.Token, new GroupReply.CommitOffsets(errors));
            return;
        }

        var reply = new GroupReply.CommitOffsets(errors)
        {
            Replaced = request is { GenerationId: < 0, Transaction: null } ? [.. request.Offsets.Select(CurrentOffset)] : null,
        };
        effects.Write(records, [new PromisedReply<GroupReply>(request.Token, reply)], request.Transaction);
    }

    public void Fetch(GroupRequest.FetchOffsets request, IOffsetRules rules)
    {
        if (rules.CheckFetch(request) is var error && error != CoordinatorError.None)
        {
            effects.Reply(request.Token, GroupReply.Refuse(request, error));
            return;
        }

        var current = Renaming.Current;
        var partitions = request.Partitions ?? [.. current.Keys.Where(static partition => !HiddenTopicName.Matches(partition.Topic))
            .OrderBy(partition => partition.Topic, StringComparer.Ordinal).ThenBy(partition => partition.Partition)];
        var offsets = new FetchedOffset[partitions.Count];
        HashSet<TopicPartition> unstable = request.RequireStable
            ? [.. effects.InFlightUndecided.Concat(undecided.All).OfType<GroupRecord.OffsetCommit>().Select(Renaming.PartitionOf)]
            : [];
        for (var i = 0; i < offsets.Length; i++)
        {
            offsets[i] = unstable.Contains(partitions[i]) ? NothingCommitted(partitions[i]) with { Error = CoordinatorError.UnstableOffset }
                : current.TryGetValue(partitions[i], out var committed)
                ? new FetchedOffset(partitions[i], committed.Offset, committed.LeaderEpoch, committed.Metadata) { TopicId = committed.TopicId }
                : NothingCommitted(partitions[i]);
        }

        effects.Reply(request.Token, new GroupReply.FetchOffsets(CoordinatorError.None, offsets));
    }

    private Offset CurrentOffset(OffsetToCommit next) =>
        stored.Offsets.TryGetValue(next.Partition, out var committed) ? committed.Offset : Offset.Unknown;

    public static FetchedOffset NothingCommitted(TopicPartition partition) => new(partition, Offset.Unknown, LeaderEpoch.Unknown, "");

    public void Delete(GroupRequest.DeleteOffsets request, IOffsetRules rules)
    {
        if (!rules.MayDeleteOffsets)
        {
            effects.Reply(request.Token, GroupReply.Refuse(request, CoordinatorError.NonEmptyGroup));
            return;
        }

        var errors = new CoordinatorError[request.Partitions.Count];
        var partitions = new List<TopicPartition>();
        var pending = Pending();
        for (var i = 0; i < errors.Length; i++)
        {
            var partition = request.Partitions[i];
            if (rules.IsSubscribed(partition.Topic))
            {
                errors[i] = CoordinatorError.GroupSubscribedToTopic;
            }
            else if (stored.Offsets.ContainsKey(partition) || pending.Contains(partition))
            {
                partitions.Add(partition);
            }
        }

        if (partitions.Count == 0)
        {
            effects.Reply(request.Token, new GroupReply.DeleteOffsets(CoordinatorError.None, errors));
            return;
        }

        Drop(partitions, [new PromisedReply<GroupReply>(request.Token, new GroupReply.DeleteOffsets(CoordinatorError.None, errors))]);
    }

    public void DropTopics(IReadOnlySet<string> topics)
    {
        // An undeleted topic may have taken the name before this event arrived.
        var current = Renaming.Current;
        var partitions = Known().Where(partition => topics.Contains(partition.Topic)
            && !(current.TryGetValue(partition, out var offset) && settings.Renames?.HasHistory(offset.TopicId) == true)).ToList();
        if (partitions.Count > 0)
        {
            // Should it fail, the next sweep of the retention finds them again.
            Drop(partitions, []);
        }
    }

    /// <summary>The offsets whose time is over.</summary>
    public List<TopicPartition> Expired(IOffsetRules rules, long nowMs)
    {
        var expired = Renaming.FindOrphans().ToList();
        var pending = Pending();
        foreach (var (partition, offset) in stored.Offsets)
        {
            // A deleted topic has no subscribers, but its offsets must return with it.
            if (!pending.Contains(partition) && !HiddenTopicName.Matches(partition.Topic)
                && rules.RetentionStartMs(partition.Topic, offset) is { } startMs
                && (offset.ExpireTimestampMs is { } expiresAtMs ? nowMs >= expiresAtMs : nowMs - startMs >= settings.OffsetsRetentionMs))
            {
                expired.Add(partition);
            }
        }

        return expired;
    }

    /// <summary>Every partition with an offset, committed or on its way.</summary>
    public IEnumerable<TopicPartition> Known() => stored.Offsets.Keys.Union(Pending());

    public void Drop(IReadOnlyList<TopicPartition> partitions, IReadOnlyList<PromisedReply<GroupReply>> promises) =>
        effects.Write([.. partitions.Select(partition => new GroupRecord.OffsetTombstone(groupId, partition))], promises);

    /// <summary>The partitions of commits that are on their way to the log, or there and part of an open transaction.</summary>
    private HashSet<TopicPartition> Pending() => Partitions(effects.InFlight.Concat(undecided.All));

    private static HashSet<TopicPartition> Partitions(IEnumerable<GroupRecord> records) => [.. records.OfType<GroupRecord.OffsetCommit>().Select(static commit => commit.Partition)];
}
