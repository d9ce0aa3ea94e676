using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>
/// One group: the whole of Kafka's group coordinator for it, without clock, I/O or threads. It keeps the offsets, and knows of which type the group is and when that changes; what members
/// ask is decided by <see cref="GroupMembership"/> for a classic group, by a <see cref="ModernGroup"/> for the others.
/// </summary>
/// <remarks>
/// Who joins a classic group does so in memory, as in Kafka: what a crash loses, the members' next heartbeat repairs. Who left is written (in Kafka a
/// coordinator that takes over waits for the whole session of such a member). Generations with their assignments, departures and offsets are told to clients
/// only after their records are committed.
/// </remarks>
public sealed class GroupCore : CoordinatorCore<GroupRecord, GroupReply>
{
    private readonly GroupSettings settings;
    private readonly StoredGroup stored = new();
    private readonly GroupOffsets offsets;
    private readonly GroupConversions conversions;
    private readonly GroupSteerer steerer;

    /// <summary>The places in the log of offsets that were committed or deleted while transactions were open.</summary>
    private readonly Dictionary<TopicPartition, long> newest = [];

    private RebalanceHistory history = new();
    private ClassicGroup group;
    private GroupMembership membership;
    private ClassicOffsetRules classicRules;

    /// <summary>The members when the group is not a classic one, by the log or by a request that is about to make it so.</summary>
    private ModernGroup? modern;

    /// <summary>The one whose members live. It is another than <see cref="modern"/> only from when the log changes the group's type until the group follows.</summary>
    private ModernGroup? living;

    private GroupOverview? shown;

    /// <summary>The tombstones of the whole group, while they are on their way to the log.</summary>
    private IReadOnlyList<GroupRecord>? deletion;

    private bool isRemoved;

    /// <summary>Who went in this step, as the log has it.</summary>
    private IReadOnlyList<Departure> gone = [];

    /// <summary>What the last step was about, and when it was; null for the end of a write.</summary>
    private (CoordinatorEvent? Happened, long AtMs) last;

    public GroupCore(string groupId, GroupSettings settings, IReadOnlyList<ModernGroupKind>? kinds = null)
        : base(groupId)
    {
        this.settings = settings;
        offsets = new GroupOffsets(groupId, stored, settings, Effects, Undecided);
        conversions = new GroupConversions(groupId, stored, kinds ?? [], Effects, Undecided);
        steerer = new GroupSteerer(groupId, stored, Effects, Undecided);
        (group, membership, classicRules) = NewClassic();
    }

    /// <summary>Of the group as a classic one.</summary>
    public GroupState State => group.State;

    /// <summary>The current generation of a classic group; 0 before the first.</summary>
    public int Generation => group.Generation;

    /// <summary>Members of a classic group.</summary>
    public int MemberCount => group.Count;

    /// <summary>What the next coordinator will know, too.</summary>
    public StoredGroup Stored => stored;

    public override bool IsUnused => stored.IsEmpty && modern is not { IsStored: true } && Undecided.IsEmpty && !Effects.HasWritesInFlight
        && group is { State: GroupState.Empty, Generation: 0, ProtocolType: null, PendingMembers.Count: 0 };

    internal override bool IsBlank => IsUnused && modern is null;

    /// <summary>Gets whether the group has no members and no pending work, and the log has all of its state.</summary>
    private bool IsIdle => group is { State: GroupState.Empty, PendingMembers.Count: 0 } && stored.Snapshot is not { Members.Count: > 0 }
        && (group.Generation == 0 || group.Generation == stored.Snapshot?.Generation) && (living is null || living == modern)
        && !isRemoved && Undecided.IsEmpty && !Effects.HasWritesInFlight && !conversions.IsUnderWay && stored.Steering is null;

    /// <summary>Nor is one on its way.</summary>
    private bool HasNoMembers => group.State == GroupState.Empty && modern is not { HasMembers: true } && !Effects.InFlight.Any(static record => record is ModernGroupRecord);

    private IOffsetRules Rules => modern is null ? classicRules : modern;

    private ISteerableMembers? Steerable => modern is null ? new ClassicSteering(group) : modern.Steerable;

    private bool HasHadMembers => modern is not null || group.ProtocolType is not null;

    public override void Apply(GroupRecord record)
    {
        switch (record)
        {
            case ModernGroupRecord ofModern:
                Apply(ofModern);
                break;
            case GroupRecord.OffsetCommit commit when !IsNewest(commit.Partition):
            case GroupRecord.OffsetTombstone tombstone when !IsNewest(tombstone.Partition):
                break;
            default:
                stored.Apply(record);
                break;
        }
    }

    internal override RestingCore<GroupRecord, GroupReply>? TryRest(long shiftMs) =>
        IsIdle && modern?.TryRest() is var idle && (modern is null || idle is not null)
            ? new RestingGroup(Id, stored, idle, history.LastChangeMs is null ? null : history, settings.OffsetsRetentionMs, shiftMs)
            {
                Outside = steerer.Outside,
            }
            : null;

    /// <summary>Takes over what a <see cref="RestingGroup"/> has beyond its records.</summary>
    internal void Restore(IdleGroup? idle, RebalanceHistory? earlier, OutsideCommits? outside = null)
    {
        steerer.Outside = outside;
        history = earlier ?? history;
        if (idle is not null)
        {
            modern = Create(conversions.Find(idle.Type)!);
            modern.Restore(idle);
        }
    }

    protected override void On(CoordinatorEvent happened, long nowMs)
    {
        last = (happened, nowMs);
        if (group.State != GroupState.Dead)
        {
            OnAlive(happened, nowMs);
        }
        else if (happened is GroupRequest request)
        {
            Effects.Reply(request.Token, AbsentGroup.ReplyWhileDeleting(request));
        }
    }

    protected override GroupReply WhenNotWritten(GroupReply promised, WriteOutcome outcome) => GroupReply.WhenNotWritten(promised, outcome);

    protected override void OnWritten(IReadOnlyList<GroupRecord> records, long nowMs)
    {
        last = (null, nowMs);
        if (ReferenceEquals(records, deletion))
        {
            Remove();
            return;
        }

        offsets.Renaming.OnWritten(group.State == GroupState.Dead ? [] : records);
        gone = living?.GoneBy(records) ?? [];
        conversions.End(records);
        if (ReferenceEquals(living, modern))
        {
            living?.OnWritten(records, nowMs);
        }
        else
        {
            ChangeType(nowMs);
        }

        foreach (var record in records)
        {
            if (record is GroupRecord.Metadata metadata)
            {
                membership.OnWritten(metadata.Snapshot, nowMs);
            }
        }

        if (records is [GroupRecord.Steering, ..])
        {
            membership.EndSteering(nowMs);
            living?.On(new WithheldChanged(), nowMs);
        }

        GoOn(nowMs);
    }

    protected override void OnNotWritten(IReadOnlyList<GroupRecord> records, WriteOutcome outcome, long nowMs)
    {
        last = (null, nowMs);
        if (ReferenceEquals(records, deletion))
        {
            if (!isRemoved)
            {
                deletion = null;
                group.TransitionTo(GroupState.Empty, nowMs);
            }

            return;
        }

        if (conversions.Fail(records, outcome))
        {
            Tick(nowMs); // there may have been one meanwhile
        }

        if (group.State != GroupState.Dead)
        {
            living?.OnNotWritten(records, nowMs);
        }

        foreach (var record in records)
        {
            if (record is GroupRecord.Metadata metadata)
            {
                membership.OnNotWritten(metadata.Snapshot, outcome, nowMs);
            }
        }

        if (records is [GroupRecord.Steering, ..])
        {
            membership.EndSteering(nowMs);
        }

        GoOn(nowMs);
    }

    protected override void OnUnload(long nowMs)
    {
        foreach (var request in conversions.TakeWaiting().Concat(living?.TakeWaiting() ?? []))
        {
            Effects.Reply(request.Token, GroupReply.Refuse(request, CoordinatorError.NotCoordinator));
        }

        membership.Abandon(CoordinatorError.NotCoordinator);
        group.TransitionTo(GroupState.Dead, nowMs);
        Remove();
    }

    protected override void AfterStep()
    {
        if (group.TakeGone() is { Count: > 0 } left)
        {
            gone = [.. gone, .. left];
        }

        if (living is { IsStored: false })
        {
            return; // its first member is not in the log yet
        }

        var now = modern is { IsStored: true } members
            ? new GroupOverview(Id, GroupTypeNames.Of(members.Type), members.State, members.Type)
            : new GroupOverview(Id, group.ProtocolType ?? "", group.State);
        Observe(now);
        if (!isRemoved && now != shown)
        {
            shown = now;
            Effects.Show(shown);
        }
    }

    private void Observe(GroupOverview now)
    {
        var isClassic = now.Type == GroupType.Classic;
        var (state, epoch) = isClassic ? (now.State, group.Generation) : (modern!.Progress, modern.Epoch);
        if (history.IsNews(state, epoch))
        {
            var members = isClassic ? new MemberList(group.Count, [.. group.Members.Select(static member => member.MemberId)]) : modern!.Members;
            history.Observe(now.Type, state, epoch, members, last.Happened, gone, last.AtMs);
        }
        else if (gone.Count > 0)
        {
            history.Add(gone, last.AtMs);
        }

        gone = [];
    }

    /// <summary>Records of a type that this node does not know are left alone.</summary>
    private void Apply(ModernGroupRecord record)
    {
        if (modern?.Type != record.Type)
        {
            if (record.IsTombstone || conversions.Find(record.Type) is not { } kind)
            {
                return;
            }

            if (modern is { IsStored: true })
            {
                throw new ArgumentException($"a {modern.Type} group has a record of a {record.Type} group", nameof(record));
            }

            modern = Create(kind);
        }

        var wasStored = modern.IsStored;
        modern.Apply(record);
        if (wasStored && !modern.IsStored)
        {
            modern = null;
        }
    }

    /// <summary>The end of a transaction does not undo what was committed or deleted after its offsets: compaction keeps the newer record, too.</summary>
    private bool IsNewest(TopicPartition partition)
    {
        if (Undecided.IsEmpty && DecidedPlace is null)
        {
            newest.Clear();
            return true;
        }

        var place = DecidedPlace ?? Undecided.NextPlace();
        if (newest.TryGetValue(partition, out var other) && other > place)
        {
            return false;
        }

        newest[partition] = place;
        return true;
    }

    private void OnAlive(CoordinatorEvent happened, long nowMs)
    {
        offsets.Renaming.Before(happened);
        switch (happened)
        {
            case CoordinatorEvent.TopicsRenamed:
                modern?.DropDeletedTopics(nowMs);
                break;
            case GroupRequest.CommitOffsets commit:
                Commit(commit, nowMs);
                break;
            case GroupRequest.Steer steer when conversions.IsUnderWay || !ReferenceEquals(living, modern):
                Effects.Reply(steer.Token, GroupReply.Refuse(steer, CoordinatorError.CoordinatorLoadInProgress));
                break;
            case GroupRequest.Steer steer:
                steerer.On(steer, ToSteered(nowMs), nowMs);
                break;
            case GroupRequest.FetchOffsets fetch:
                offsets.Fetch(fetch, Rules);
                break;
            case GroupRequest.DeleteOffsets delete:
                offsets.Delete(delete, Rules);
                break;
            case GroupRequest.Delete delete:
                Delete(delete, nowMs);
                break;
            case GroupRequest.Describe describe:
                Effects.Reply(describe.Token, modern is null ? ClassicExplanation.Describe(group) : AbsentGroup.ReplyTo(describe)!);
                break;
            case GroupRequest.Explain explain:
                Effects.Reply(explain.Token, new GroupReply.Explain(CoordinatorError.None, Explain()));
                break;
            case GroupRequest.ReadProgress read:
                Effects.Reply(read.Token, ReadProgress(nowMs));
                break;
            case GroupRequest request:
                OnMembers(request, nowMs);
                break;
            case CoordinatorEvent.Tick:
                Tick(nowMs);
                break;
            case CoordinatorEvent.Sweep:
                modern?.DropDeletedTopics(nowMs); // covers deletions while the group had no coordinator
                DropExpired(nowMs);
                break;
            case CoordinatorEvent.TopicsDeleted deleted:
                offsets.DropTopics(deleted.Topics);
                modern?.DropDeletedTopics(nowMs);
                break;
            case CoordinatorEvent.Loaded:
                Begin(nowMs);
                break;
            case ModernGroupEvent told:
                modern?.On(told, nowMs);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(happened), happened, "Not an event of a group.");
        }
    }

    private void Commit(GroupRequest.CommitOffsets commit, long nowMs)
    {
        var fenced = stored.Steering is null ? null : steerer.FindFenced(commit, Steerable);
        if (fenced is { Count: > 0 } && commit.Transaction is not null)
        {
            // The transaction must abort, because its output would be stored without its offsets.
            Effects.Reply(commit.Token, GroupReply.Refuse(commit, CoordinatorError.IllegalGeneration));
            return;
        }

        if (commit.GenerationId < 0 && HasHadMembers && HasNoMembers)
        {
            steerer.Outside = new(nowMs, steerer.Outside?.LastMs);
        }

        offsets.Commit(commit, Rules, fenced, nowMs);
    }

    private SteeredGroup ToSteered(long nowMs) => new(
        modern?.Type ?? GroupType.Classic, Steerable, modern?.CommittedTopics ?? group.Topics ?? [], HasHadMembers, !HasNoMembers, () =>
        {
            history.IsSteered = !HasNoMembers;
            return modern is null ? membership.BeginSteering(nowMs) : [];
        });

    private ModernGroup Create(ModernGroupKind kind)
    {
        var created = kind.Create(Id, Effects);
        created.Withheld = () => stored.Withheld;
        return created;
    }

    /// <summary>A request of a member, or about members, goes to the type that the group has, or is about to have.</summary>
    private void OnMembers(GroupRequest request, long nowMs)
    {
        switch (conversions.Next(request, modern, group))
        {
            case GroupConversion.None when modern is not null:
                modern.On(request, nowMs);
                break;
            case GroupConversion.None:
                OnClassic(request, nowMs);
                break;
            case GroupConversion.ToModern:
                (group, membership, classicRules) = NewClassic();
                modern = living = Create(conversions.Find(((ModernGroupRequest)request).Type)!);
                modern.On(request, nowMs);
                break;
            case GroupConversion.ToClassic:
                modern = living = null;
                OnClassic(request, nowMs);
                break;
        }
    }

    private void OnClassic(GroupRequest request, long nowMs)
    {
        switch (request)
        {
            case GroupRequest.Heartbeat heartbeat:
                membership.Heartbeat(heartbeat, nowMs);
                break;
            case GroupRequest.Join join:
                membership.Join(join, nowMs);
                break;
            case GroupRequest.Sync sync:
                membership.Sync(sync, nowMs);
                break;
            case GroupRequest.Leave leave:
                membership.Leave(leave, nowMs);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(request), request, "Not a request to a classic group.");
        }
    }

    private void Tick(long nowMs)
    {
        if (conversions.IsUnderWay)
        {
            return; // the group that comes of it begins with deadlines of its own
        }

        if (modern is not null)
        {
            modern.Tick(nowMs);
        }
        else
        {
            membership.Tick(nowMs);
        }
    }

    /// <param name="epochs">Those that members are in, where the group had another type until now.</param>
    private void Begin(long nowMs, IReadOnlyDictionary<string, int>? epochs = null)
    {
        living = modern;
        if (living is not null)
        {
            living.Begin(nowMs);
        }
        else
        {
            membership.Begin(nowMs, epochs);
        }
    }

    /// <summary>The log has the group as one of another type: its members live on in that.</summary>
    private void ChangeType(long nowMs)
    {
        var waiting = living?.TakeWaiting() ?? [];
        membership.Abandon(CoordinatorError.RebalanceInProgress);
        (group, membership, classicRules) = NewClassic();
        Begin(nowMs, living?.LastEpochs);
        foreach (var request in waiting)
        {
            OnMembers(request, nowMs);
        }
    }

    /// <summary>Requests that waited for the group to settle.</summary>
    private void GoOn(long nowMs)
    {
        if (conversions.IsUnderWay || group.State == GroupState.Dead)
        {
            return;
        }

        foreach (var request in conversions.TakeWaiting())
        {
            OnMembers(request, nowMs);
        }
    }

    private (ClassicGroup Group, GroupMembership Membership, ClassicOffsetRules Rules) NewClassic()
    {
        var group = new ClassicGroup(Id);
        var membership = new GroupMembership(group, stored, settings, Effects);
        return (group, membership, new ClassicOffsetRules(group, membership));
    }

    private void Delete(GroupRequest.Delete request, long nowMs)
    {
        if (HasNoMembers)
        {
            DeleteGroup(offsets.Known(), [new PromisedReply<GroupReply>(request.Token, new GroupReply.Delete(CoordinatorError.None))], nowMs);
        }
        else
        {
            Effects.Reply(request.Token, new GroupReply.Delete(CoordinatorError.NonEmptyGroup));
        }
    }

    private void DropExpired(long nowMs)
    {
        if (steerer.IsActive)
        {
            steerer.LiftFence(Steerable);
            return; // a pause keeps the offsets, however long it lasts
        }

        var expired = settings.IsOwned?.Invoke(Id) == true ? [] : offsets.Expired(Rules, nowMs);
        var nothingRemains = HasNoMembers && modern is not { IsForgottenWhenEmpty: false } && group.PendingMembers.Count == 0
            && expired.Count == stored.Offsets.Count && Undecided.IsEmpty && !Effects.HasWritesInFlight;
        if (nothingRemains)
        {
            DeleteGroup(expired, [], nowMs);
        }
        else if (expired.Count > 0)
        {
            offsets.Drop(expired, []);
        }
    }

    /// <summary>Writes the tombstones of the group. It is dead from now on, so that nobody joins what is being removed.</summary>
    private void DeleteGroup(IEnumerable<TopicPartition> partitions, IReadOnlyList<PromisedReply<GroupReply>> promises, long nowMs)
    {
        group.TransitionTo(GroupState.Dead, nowMs);
        List<GroupRecord> records = [.. partitions.Select(partition => new GroupRecord.OffsetTombstone(Id, partition))];
        if (group.Generation > 0)
        {
            records.Add(new GroupRecord.MetadataTombstone(Id));
        }

        if (modern is { IsStored: true })
        {
            records.AddRange(modern.Tombstones());
        }

        if (steerer.IsActive)
        {
            records.Add(new GroupRecord.Steering(Id, null));
        }

        if (records.Count > 0)
        {
            deletion = records;
            Effects.Write(records, promises);
            return;
        }

        Remove();
        foreach (var (token, reply) in promises)
        {
            Effects.Reply(token, reply);
        }
    }

    private void Remove()
    {
        if (!isRemoved)
        {
            isRemoved = true;
            Effects.Remove();
        }
    }

    private GroupExplanation Explain() => modern is null
        ? new GroupExplanation(GroupType.Classic, group.State, group.Generation, ClassicExplanation.Of(group, membership.RebalanceDeadlineMs), history.Rebalances) { Departures = history.Departures }
        : new GroupExplanation(modern.Type, modern.Progress, modern.Epoch, modern.Explain(), history.Rebalances) { Departures = history.Departures, Obstacle = modern.Obstacle };

    private GroupReply.Progress ReadProgress(long nowMs)
    {
        var visible = offsets.Renaming.Current.Where(static one => !HiddenTopicName.Matches(one.Key.Topic)).ToList();
        var subscribed = visible.Select(static one => one.Key.Topic).Distinct().Where(Rules.IsSubscribed).ToHashSet();
        var positions = visible.Select(one =>
            new GroupReply.OffsetProgress(one.Key, one.Value.Offset, subscribed.Contains(one.Key.Topic), one.Value.CommitTimestampMs));
        var type = modern?.Type ?? GroupType.Classic;
        return new(CoordinatorError.None, type, modern?.State ?? group.State, [.. positions], history.Rebalances)
        {
            Topics = [.. modern?.CommittedTopics ?? group.Topics ?? []],
            Steering = stored.Steering is null ? null : steerer.Describe(ToSteered(nowMs), nowMs),
        };
    }
}
