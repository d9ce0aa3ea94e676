using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>What a group looks like at the moment of a steering request.</summary>
/// <param name="Members">Null for a type of group whose assignments are not steered.</param>
/// <param name="Topics">The topics to which the members subscribe.</param>
/// <param name="HasHadMembers">Whether a consumer has ever joined.</param>
/// <param name="BeginRebalance">Starts a rebalance, and returns the records from which the next coordinator would continue it.</param>
internal sealed record SteeredGroup(
    GroupType Type, ISteerableMembers? Members, IEnumerable<string> Topics, bool HasHadMembers, bool HasMembers,
    Func<IEnumerable<GroupRecord>> BeginRebalance);

/// <summary>Decides the pauses and live moves of one group. See "Steering" in docs/internals/groups.md.</summary>
internal sealed class GroupSteerer(
    string groupId, StoredGroup stored, CoordinatorEffects<GroupRecord, GroupReply> effects, UndecidedRecords<GroupRecord> undecided)
{
    public OutsideCommits? Outside { get; set; }

    /// <summary>Gets whether the group has a steering record, in the log or on its way there.</summary>
    public bool IsActive => stored.Steering is not null || Written is not null;

    private GroupRecord.Steering? Written => effects.InFlight.OfType<GroupRecord.Steering>().LastOrDefault();

    public static string NameOf(string clientId, string clientHost) => $"consumer {clientId} at {clientHost.TrimStart('/')}";

    public void On(GroupRequest.Steer request, SteeredGroup group, long nowMs)
    {
        if (Written is not null)
        {
            effects.Reply(request.Token, GroupReply.Refuse(request, CoordinatorError.CoordinatorLoadInProgress));
            return;
        }

        var before = stored.Steering ?? new() { Paused = PartitionSelection.None };
        var problem = FindProblem(request, before.Move, group, nowMs);
        var error = problem is null ? CoordinatorError.None : CoordinatorError.InvalidRequest;
        if (problem is null && request.Action == SteeringAction.Apply && before.Move is { IsApplied: false } pending)
        {
            // The client has seen neither a blocker nor another offset, so it must look again.
            problem = FindConflict(request, pending, group);
            error = problem is null ? CoordinatorError.None : CoordinatorError.RebalanceInProgress;
        }

        var after = problem is null ? Next(request, before) : before;
        if (after == before)
        {
            effects.Reply(request.Token, new GroupReply.Steered(error, problem, StatusOf(request.Partitions, group, nowMs)));
            return;
        }

        var value = OrNull(after with { ChangedAt = DateTimeOffset.FromUnixTimeMilliseconds(nowMs) });
        List<GroupRecord> records = [new GroupRecord.Steering(groupId, value)];
        if (request.Action == SteeringAction.Apply)
        {
            records.AddRange(request.Move!.Offsets.Select(offset => ToCommit(offset, request, nowMs)));
        }

        if (!after.FindWithheld().Equals(stored.Withheld))
        {
            records.AddRange(group.BeginRebalance());
        }

        var status = StatusOf(request.Partitions, group, nowMs) with
        {
            Steering = WithoutFence(value),
            ReleaseBlocker = "the rebalance",
            IsAssigned = false,
        };
        effects.Write(records, request.Token, new GroupReply.Steered(CoordinatorError.None, null, status) { IsChanged = true });
    }

    /// <summary>Returns the partitions in which a commit would undo a move, because its client does not have them.</summary>
    /// <remarks>Some applications commit every offset that they have ever seen, also those of revoked partitions.</remarks>
    public HashSet<TopicPartition>? FindFenced(GroupRequest.CommitOffsets commit, ISteerableMembers? members) =>
        (Written is { } written ? written.Value : stored.Steering)?.Fenced is not { } fenced || members is null
        || commit is { GenerationId: < 0, Transaction: null }
            ? null
            : [.. commit.Offsets.Select(static offset => offset.Partition).Where(fenced.Contains)
                .Except(members.HeldBy(commit.MemberId is "" ? null : commit.MemberId))];

    /// <summary>Ends the fence of the partitions that were resumed after their move, once the members have them.</summary>
    public void LiftFence(ISteerableMembers? members)
    {
        if (Written is null && stored.Steering is { Fenced: { } fenced } steering
            && fenced.Except(stored.Withheld) is { IsEmpty: false } resumed
            && members?.HaveReceived(stored.Offsets.Keys.Where(resumed.Contains)) != false)
        {
            effects.Write([new GroupRecord.Steering(groupId, OrNull(steering with { Fenced = fenced.Except(resumed) }))], []);
        }
    }

    /// <summary>Returns the stored state, with the reason why it may not be enforced.</summary>
    public GroupSteering? Describe(SteeredGroup group, long nowMs) =>
        WithoutFence(stored.Steering) is { } steering ? steering with { Obstacle = FindObstacle(group, nowMs) } : null;

    private static GroupSteering? OrNull(GroupSteering state) => state is { Paused.IsEmpty: true, Move: null, Fenced: null } ? null : state;

    private static GroupSteering? WithoutFence(GroupSteering? state) => state is null ? null : OrNull(state with { Fenced = null });

    private static GroupSteering Next(GroupRequest.Steer request, GroupSteering state) => request.Action switch
    {
        SteeringAction.Pause => state with { Paused = state.Paused.Union(request.Partitions) },
        SteeringAction.Resume => state with
        {
            Paused = state.Paused.Except(request.Partitions),
            Move = state.Move?.Offsets.Any(offset => request.Partitions.Contains(offset.Partition)) == true ? null : state.Move,
        },
        SteeringAction.Begin when state.Move is null => state with { Move = request.Move! with { IsApplied = false } },
        SteeringAction.Apply when state.Move is { IsApplied: false } move => state with
        {
            Move = move with { Offsets = request.Move!.Offsets, IsApplied = true },
            Fenced = move.ToSelection().Union(state.Fenced ?? PartitionSelection.None),
        },
        SteeringAction.Finish when state.Move is { IsApplied: true } move && move.Id == request.Move!.Id =>
            state with { Move = null, Fenced = state.Fenced?.Except(move.ToSelection().Except(state.Paused)) },
        SteeringAction.Finish when state.Move?.Id == request.Move!.Id => state with { Move = null },
        _ => state,
    };

    private GroupRecord ToCommit(PendingOffset offset, GroupRequest.Steer request, long nowMs) => new GroupRecord.OffsetCommit(
        groupId, offset.Partition,
        new(new(offset.Offset), LeaderEpoch.Unknown, "", nowMs) { TopicId = request.TopicIds.GetValueOrDefault(offset.Partition.Topic) });

    private string? FindProblem(GroupRequest.Steer request, PendingMove? pending, SteeredGroup group, long nowMs) => request.Action switch
    {
        SteeringAction.Pause => FindRefusal(group, nowMs) ?? FindUnknownTopic(request.Partitions, group),
        SteeringAction.Resume => FindUnknownTopic(request.Partitions, group),
        SteeringAction.Begin when pending is null => FindRefusal(group, nowMs) ?? FindUnknownTopic(request.Partitions, group),
        SteeringAction.Begin when pending.Id != request.Move!.Id =>
            $"Group {groupId} has an unfinished '{pending.Request}'. Run that again to finish it, or resume the group to cancel it.",
        SteeringAction.Apply when pending?.Id != request.Move!.Id || !pending.ToSelection().Equals(request.Partitions) =>
            $"Another command has finished or cancelled '{request.Move.Request}'.",
        SteeringAction.Apply when !pending.IsApplied => FindRefusal(group, nowMs),
        _ => null,
    };

    private string? FindRefusal(SteeredGroup group, long nowMs) =>
        FindObstacle(group, nowMs) is { } obstacle ? $"Group {groupId} cannot be steered: {obstacle}." : null;

    private string? FindObstacle(SteeredGroup group, long nowMs) => group switch
    {
        { Type: GroupType.Streams } => "it is a streams application, whose state would not match moved offsets or missing partitions",
        { Members: null } => "it is a share group, whose members have no committed offsets",
        { HasHadMembers: false } => "no consumer has ever joined it, so its consumers assign their own partitions or have not started yet",
        { HasMembers: false } when Outside?.IsRepeated(nowMs) == true =>
            "it has no members, but its offsets were committed repeatedly in the last minute, as by a consumer that assigns its own "
            + "partitions",
        _ => group.Members.SteeringObstacle,
    };

    private string? FindUnknownTopic(PartitionSelection partitions, SteeredGroup group)
    {
        var known = group.Topics.Concat(stored.Offsets.Keys.Select(static partition => partition.Topic))
            .Concat(stored.Withheld.Named.Select(static named => named.Topic));
        return partitions.Named.Select(static named => named.Topic).Except(known).FirstOrDefault() is { } topic
            ? $"Group {groupId} does not read topic {topic}: no member subscribes to it, and it has no committed offsets."
            : null;
    }

    private string? FindConflict(GroupRequest.Steer request, PendingMove pending, SteeredGroup group) =>
        FindReleaseBlocker(request.Partitions, group) is { } blocker ? $"Group {groupId} is still waiting for {blocker}."
        : pending.Offsets.FirstOrDefault(offset => offset.Expected is { } expected
            && stored.Offsets.GetValueOrDefault(offset.Partition)?.Offset.Value != expected) is { } moved
            ? $"The committed offset of {moved.Partition} is no longer {moved.Expected}."
        : null;

    private string? FindReleaseBlocker(PartitionSelection partitions, SteeredGroup group)
    {
        return group.Members?.FindReleaseBlocker(partitions)
            ?? (Changes(undecided.All) ? "an open transaction with offsets of the group to end" : null)
            ?? (Changes(effects.InFlight) ? "a commit to be stored" : null);

        bool Changes(IEnumerable<GroupRecord> records) => records.Any(record => record switch
        {
            GroupRecord.OffsetCommit commit => partitions.Contains(commit.Partition),
            GroupRecord.OffsetTombstone tombstone => partitions.Contains(tombstone.Partition),
            _ => false,
        });
    }

    private SteeringStatus StatusOf(PartitionSelection partitions, SteeredGroup group, long nowMs)
    {
        List<PendingOffset> committed =
        [
            .. from offset in stored.Offsets
               where partitions.Contains(offset.Key) && offset.Value.Offset.Value >= 0
               orderby offset.Key.Topic, offset.Key.Partition
               select new PendingOffset(offset.Key, offset.Value.Offset.Value),
        ];
        return new()
        {
            Steering = Describe(group, nowMs),
            IsShared = group.Type == GroupType.Share,
            Obstacle = FindObstacle(group, nowMs),
            ReleaseBlocker = FindReleaseBlocker(partitions, group),
            IsAssigned = group.Members?.HaveReceived(
                committed.Select(static offset => offset.Partition).Where(partition => !stored.Withheld.Contains(partition))) != false,
            Committed = committed,
        };
    }
}
