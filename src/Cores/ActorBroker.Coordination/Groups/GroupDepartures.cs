namespace ActorBroker.Coordination.Groups;

/// <summary>
/// Has the log forget who left, so that a coordinator that takes over before the next generation is written does not take them for
/// members until their sessions end. While one record is on its way the next departures gather: a large group that ends at once writes few.
/// </summary>
internal sealed class GroupDepartures(ClassicGroup group, CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    /// <summary>Replies to members that left since the last record of departures.</summary>
    private List<PromisedReply<GroupReply>> leaving = [];

    private bool isBehind;

    /// <summary>The record that is on its way to the log.</summary>
    private GroupSnapshot? written;

    /// <summary>A member leaves. Of one that was in no generation yet the log knows nothing.</summary>
    public void Add(GroupMember member) => isBehind |= !member.IsNew;

    /// <summary>Answers when the log no longer knows who left.</summary>
    public void Reply(RequestToken token, GroupReply reply)
    {
        if (isBehind)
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
        if (isBehind && written is null)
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
        isBehind = false;
        if (group.State is GroupState.PreparingRebalance or GroupState.CompletingRebalance)
        {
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
