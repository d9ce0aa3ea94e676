namespace ActorBroker.Coordination.Groups;

/// <summary>What becomes of a request that may be for another type than the group has.</summary>
internal enum GroupConversion
{
    /// <summary>It is for the type that the group has.</summary>
    None,

    /// <summary>It begins a modern group where there is none of any type.</summary>
    ToModern,

    /// <summary>It begins a classic group where there is none of any type.</summary>
    ToClassic,

    /// <summary>It is answered, or waits for a write.</summary>
    Taken,
}

/// <summary>
/// Changes the type of a group. One without members becomes whatever its next member wants, and keeps its offsets; a classic one with members is upgraded where the new type takes them (KIP-848).
/// While the records are on their way to the log, what members ask waits.
/// </summary>
internal sealed class GroupConversions(
    string groupId, StoredGroup stored, IReadOnlyList<ModernGroupKind> kinds, CoordinatorEffects<GroupRecord, GroupReply> effects,
    UndecidedRecords<GroupRecord> transactional)
{
    private readonly List<GroupRequest> waiting = [];
    private IReadOnlyList<GroupRecord>? written;

    /// <summary>Who wanted the change that is being written.</summary>
    private GroupRequest? cause;

    public bool IsUnderWay => written is not null;

    /// <summary>Other records than offsets are on their way to the log: what the group will be is not known yet.</summary>
    private bool IsUndecided => effects.InFlight.Any(static record => record is not (GroupRecord.OffsetCommit or GroupRecord.OffsetTombstone));

    /// <summary>Gets whether consumers use the group id. A share group would lock them out of their offsets.</summary>
    private bool HasConsumerState => !stored.IsEmpty || !transactional.IsEmpty || effects.HasWritesInFlight;

    public ModernGroupKind? Find(GroupType type) => kinds.FirstOrDefault(kind => kind.Type == type);

    public GroupConversion Next(GroupRequest request, ModernGroup? modern, ClassicGroup classic) => request switch
    {
        _ when IsUnderWay => Wait(request),
        ModernGroupRequest joining when joining.Type != modern?.Type => ToModern(joining, modern, classic),
        GroupRequest.Join join when modern is { HasMembers: false, IsForgottenWhenEmpty: true } => ToClassic(join, modern),
        _ => GroupConversion.None,
    };

    /// <summary>The group stays as it is, and who wanted the change hears of it: the log may refuse the next attempt, too.</summary>
    /// <returns>Whether the write was one of these.</returns>
    public bool Fail(IReadOnlyList<GroupRecord> records, WriteOutcome outcome)
    {
        var refused = cause;
        if (!End(records))
        {
            return false;
        }

        if (waiting.Remove(refused!))
        {
            effects.Reply(refused!.Token, GroupReply.Refuse(refused, refused is GroupRequest.Join ? outcome.ForMembers() : outcome.ForDepartures()));
        }

        return true;
    }

    /// <summary>Takes the end of a write.</summary>
    /// <returns>Whether it was one of these.</returns>
    public bool End(IReadOnlyList<GroupRecord> records)
    {
        if (!ReferenceEquals(records, written))
        {
            return false;
        }

        written = null;
        cause = null;
        return true;
    }

    /// <summary>The requests that wait. They are the caller's to answer now.</summary>
    public IReadOnlyList<GroupRequest> TakeWaiting()
    {
        if (waiting.Count == 0)
        {
            return [];
        }

        GroupRequest[] taken = [.. waiting];
        waiting.Clear();
        return taken;
    }

    private GroupConversion ToModern(ModernGroupRequest request, ModernGroup? modern, ClassicGroup classic)
    {
        if (Find(request.Type) is not { } kind)
        {
            return Answer(request, request.Refuse(CoordinatorError.UnsupportedVersion));
        }

        if (IsUndecided)
        {
            return Wait(request);
        }

        if (!request.CreatesGroup || modern is { IsStored: true } || (request.Type == GroupType.Share && HasConsumerState))
        {
            return Answer(request, request.Refuse(CoordinatorError.GroupIdNotFound));
        }

        if (classic.State == GroupState.Empty)
        {
            return stored.Snapshot is null ? GroupConversion.ToModern : Write([new GroupRecord.MetadataTombstone(groupId)], request);
        }

        var records = kind.Upgrade(groupId, classic.SnapshotBetweenGenerations(), request, out var refusal);
        return records is null ? Answer(request, refusal!) : Write([new GroupRecord.MetadataTombstone(groupId), .. records], request);
    }

    private GroupConversion ToClassic(GroupRequest.Join request, ModernGroup modern)
    {
        if (IsUndecided)
        {
            return Wait(request);
        }

        if (AbsentGroup.ReplyTo(request) is { } refusal)
        {
            return Answer(request, refusal);
        }

        return modern.IsStored ? Write(modern.Tombstones(), request) : GroupConversion.ToClassic;
    }

    private GroupConversion Write(IReadOnlyList<GroupRecord> records, GroupRequest request)
    {
        (written, cause) = (records, request);
        effects.Write(records, []);
        return Wait(request);
    }

    private GroupConversion Wait(GroupRequest request)
    {
        waiting.Add(request);
        return GroupConversion.Taken;
    }

    private GroupConversion Answer(GroupRequest request, GroupReply reply)
    {
        effects.Reply(request.Token, reply);
        return GroupConversion.Taken;
    }
}
