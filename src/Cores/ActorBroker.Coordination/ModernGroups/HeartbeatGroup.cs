using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ModernGroups;

/// <summary>
/// What all types of groups have in common whose members heartbeat and whose coordinator assigns. Decisions are made one after the other on a draft, and the records of several go to the log as one
/// batch with the replies that they promise. What comes while a batch is on its way waits, and shares the next: a group of a thousand members that all start at once writes few.
/// </summary>
internal abstract class HeartbeatGroup<TState>(string groupId, TState initial, CoordinatorEffects<GroupRecord, GroupReply> effects) : ModernGroup
    where TState : class, IGroupLogState<TState>
{
    /// <summary>Records after which no further request is taken into a batch. One that assigns anew has as many as there are members.</summary>
    private const int BatchRecords = 500;

    private readonly Queue<GroupRequest> waiting = [];
    private readonly Queue<ModernGroupEvent> told = [];
    private IReadOnlyList<GroupRecord>? written;
    private IReadOnlyList<Departure> gone = [];
    private bool isDue;

    protected string GroupId { get; } = groupId;

    /// <summary>What the log has.</summary>
    protected TState Log { get; private set; } = initial;

    protected MemberDeadlines Deadlines { get; } = new(effects);

    protected CoordinatorEffects<GroupRecord, GroupReply> Effects { get; } = effects;

    public sealed override void Apply(ModernGroupRecord record)
    {
        Log = Log.Apply(record);
        OnApplied();
    }

    public override IdleGroup? TryRest() =>
        IsStored && !HasMembers && written is null && waiting.Count == 0 && told.Count == 0 ? new(Type, Log) : null;

    public override void Restore(IdleGroup idle)
    {
        Log = (TState)idle.Log;
        OnApplied();
    }

    public sealed override void Begin(long nowMs)
    {
        Deadlines.Clear();
        ExpectHeartbeats(nowMs);
    }

    public sealed override void On(GroupRequest request, long nowMs)
    {
        if (AnswerFromLog(request) is { } reply)
        {
            Effects.Reply(request.Token, reply);
            return;
        }

        waiting.Enqueue(request);
        Decide(nowMs);
    }

    public sealed override void On(ModernGroupEvent told, long nowMs)
    {
        this.told.Enqueue(told);
        Decide(nowMs);
    }

    public sealed override void Tick(long nowMs)
    {
        isDue = true;
        Decide(nowMs);
    }

    public sealed override IReadOnlyList<Departure> GoneBy(IReadOnlyList<GroupRecord> records) => ReferenceEquals(records, written) ? gone : [];

    public sealed override void OnWritten(IReadOnlyList<GroupRecord> records, long nowMs) => EndWrite(records, nowMs);

    /// <summary>Members that were to be removed have another session, and are removed then.</summary>
    public sealed override void OnNotWritten(IReadOnlyList<GroupRecord> records, long nowMs)
    {
        if (ReferenceEquals(records, written))
        {
            ExpectHeartbeats(nowMs);
        }

        EndWrite(records, nowMs);
    }

    public sealed override IReadOnlyList<GroupRequest> TakeWaiting()
    {
        GroupRequest[] taken = [.. waiting];
        waiting.Clear();
        return taken;
    }

    /// <summary>The log changed: what is computed from it has to be computed anew.</summary>
    protected virtual void OnApplied()
    {
    }

    /// <summary>Answers what needs no decision; null for the rest.</summary>
    protected abstract GroupReply? AnswerFromLog(GroupRequest request);

    /// <summary>Adds the records that a request leads to.</summary>
    /// <returns>The reply when they are committed.</returns>
    protected abstract GroupReply Decide(GroupDraft<TState> draft, GroupRequest request, long nowMs);

    /// <summary>Adds the records that something else leads to.</summary>
    protected virtual void Decide(GroupDraft<TState> draft, ModernGroupEvent told, long nowMs)
    {
    }

    /// <summary>A member did not do in time what it had to. It may be gone, or have done it since.</summary>
    protected abstract void OnOverdue(GroupDraft<TState> draft, string memberId, MemberDuty duty, long nowMs);

    /// <summary>Gives a whole session to each member that has none.</summary>
    protected abstract void ExpectHeartbeats(long nowMs);

    private void EndWrite(IReadOnlyList<GroupRecord> records, long nowMs)
    {
        if (ReferenceEquals(records, written))
        {
            written = null;
            Decide(nowMs);
        }
    }

    private void Decide(long nowMs)
    {
        while (written is null && (isDue || waiting.Count > 0 || told.Count > 0))
        {
            var draft = new GroupDraft<TState>(Log);
            var promises = new List<PromisedReply<GroupReply>>();
            EndDuties(draft, nowMs);
            while (!draft.IsOver && told.TryDequeue(out var next))
            {
                Decide(draft, next, nowMs);
            }

            while (draft is { IsOver: false, Records.Count: < BatchRecords } && waiting.TryDequeue(out var request))
            {
                draft.Mark();
                promises.Add(new PromisedReply<GroupReply>(request.Token, Decide(draft, request, nowMs)));
            }

            if (draft.Records.Count > 0)
            {
                (written, gone) = (draft.Records, draft.Gone);
                Effects.Write(written, promises);
                return;
            }

            foreach (var (token, reply) in promises)
            {
                Effects.Reply(token, reply);
            }
        }
    }

    private void EndDuties(GroupDraft<TState> draft, long nowMs)
    {
        if (!isDue)
        {
            return;
        }

        isDue = false;
        foreach (var (memberId, duty) in Deadlines.TakeOverdue(nowMs))
        {
            if (draft.IsOver)
            {
                return;
            }

            OnOverdue(draft, memberId, duty, nowMs);
        }
    }
}
