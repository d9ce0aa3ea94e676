namespace ActorBroker.Coordination.Groups;

/// <summary>
/// Has the log forget who left, so that a coordinator that takes over before the next generation is written does not take them for
/// members until their sessions end. While one record is on its way the next departures gather: a large group that ends at once writes few.
/// A record has all members, so a large group writes one only after an eighth of them have left.
/// </summary>
internal sealed class GroupDepartures(ClassicGroup group, CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    private const int MaxSmallGroup = 32;
    private const int LargeGroupFraction = 8;

    /// <summary>Replies to members that left since the last record of departures.</summary>
    private List<PromisedReply<GroupReply>> leaving = [];

    /// <summary>The members that have left since the last record.</summary>
    private int unwritten;

    /// <summary>The generation of the last record. Its first departure is always written, which marks the generation as ended.</summary>
    private int writtenGeneration = -1;

    /// <summary>The record that is on its way to the log.</summary>
    private GroupSnapshot? written;

    private bool IsBehind => unwritten > 0
        && (group.Count <= MaxSmallGroup || group.Generation != writtenGeneration || unwritten >= group.Count / LargeGroupFraction);

    /// <summary>A member leaves. Of one that was in no generation yet the log knows nothing.</summary>
    public void Add(GroupMember member) => unwritten += member.IsNew ? 0 : 1;

    /// <summary>Responds when the departure is stored, or immediately if no record is due.</summary>
    public void Reply(RequestToken token, GroupReply reply)
    {
        if (IsBehind || leaving.Count > 0)
        {
            leaving.Add(new PromisedReply<GroupReply>(token, reply));
            Persist();
        }
        else
        {
            effects.Reply(token, reply);
        }
    }

    public void Persist()
    {
        if ((IsBehind || leaving.Count > 0) && written is null)
        {
            Write();
        }
    }

    /// <summary>Takes the end of a write.</summary>
    /// <returns>False when it was none of departures.</returns>
    public bool TryEnd(GroupSnapshot snapshot, WriteOutcome outcome)
    {
        if (!ReferenceEquals(snapshot, written))
        {
            return false;
        }

        written = null;
        if (group.State != GroupState.Dead)
        {
            Persist();
            return true;
        }

        leaving.ForEach(promise => effects.Reply(
            promise.Token, outcome == WriteOutcome.Written ? promise.Reply : GroupReply.WhenNotWritten(promise.Reply, outcome)));
        leaving.Clear();
        return true;
    }

    private void Write()
    {
        var told = leaving;
        leaving = [];
        unwritten = 0;
        if (group.State is GroupState.PreparingRebalance or GroupState.CompletingRebalance)
        {
            writtenGeneration = group.Generation;
            written = group.SnapshotBetweenGenerations();
            effects.Write([new GroupRecord.Metadata(group.GroupId, written)], told);
        }
        else
        {
            // The record of the next generation, or of the empty group, is in the log already, or before whatever follows.
            told.ForEach(promise => effects.Reply(promise.Token, promise.Reply));
        }
    }
}
