using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>
/// A classic group as it lives: members, generation, leader, protocol. It runs ahead of <see cref="StoredGroup"/> while members join, and begins from it
/// after a load. It holds the rules that need nothing but the state; <see cref="GroupMembership"/> runs the protocol on it.
/// </summary>
internal sealed class ClassicGroup(string groupId)
{
    /// <summary>The protocol type of consumers, whose metadata tells their topics.</summary>
    public const string ConsumerProtocolType = "consumer";

    private readonly OrderedDictionary<string, GroupMember> members = [];
    private readonly Dictionary<string, string> staticMembers = [];
    private readonly Dictionary<string, int> supporters = [];

    private List<Departure> gone = [];

    public string GroupId { get; } = groupId;

    public GroupState State { get; private set; } = GroupState.Empty;

    /// <summary>When the state was entered; -1 unknown. A death that is taken back did not happen.</summary>
    public long StateTimestampMs { get; private set; } = -1;

    public int Generation { get; private set; }

    public string? ProtocolType { get; private set; }

    /// <summary>The protocol chosen for this generation.</summary>
    public string? Protocol { get; private set; }

    public string? LeaderId { get; private set; }

    /// <summary>The topics of all members, when the group is one of consumers and they could be read.</summary>
    public HashSet<string>? Topics { get; private set; }

    public int Count => members.Count;

    public int AwaitingJoinCount { get; private set; }

    /// <summary>Members in the order they came.</summary>
    public IList<GroupMember> Members => members.Values;

    /// <summary>Ids that were given out and have not come back, with the time at which they are forgotten.</summary>
    public Dictionary<string, long> PendingMembers { get; } = [];

    /// <summary>Members of this generation that have not asked for their assignment yet.</summary>
    public HashSet<string> PendingSync { get; } = [];

    /// <summary>Was restored from <see cref="SnapshotBetweenGenerations"/>: its members have to join again.</summary>
    public bool IsBetweenGenerations { get; private set; }

    public bool IsConsumerGroup => ProtocolType == ConsumerProtocolType;

    public int RebalanceTimeoutMs
    {
        get
        {
            var timeoutMs = 0;
            foreach (var member in members.Values)
            {
                timeoutMs = Math.Max(timeoutMs, member.RebalanceTimeoutMs);
            }

            return timeoutMs;
        }
    }

    public bool EverybodyJoined => AwaitingJoinCount == members.Count && PendingMembers.Count == 0;

    public GroupMember? Find(string memberId) => members.GetValueOrDefault(memberId);

    public string? StaticMemberId(string groupInstanceId) => staticMembers.GetValueOrDefault(groupInstanceId);

    /// <summary>Whether the member may speak for this generation.</summary>
    public bool IsCurrent(GroupMember member, int generation) => generation == Generation || generation == member.EarlierGeneration;

    public bool IsLeader(GroupMember member) => member.MemberId == LeaderId;

    public void TransitionTo(GroupState state, long nowMs)
    {
        var legal = (State, state) switch
        {
            (_, GroupState.Dead) => true,
            (GroupState.Empty or GroupState.Stable or GroupState.CompletingRebalance, GroupState.PreparingRebalance) => true,
            (GroupState.PreparingRebalance, GroupState.Empty or GroupState.CompletingRebalance) => true,
            (GroupState.CompletingRebalance, GroupState.Stable) => true,
            (GroupState.Dead, GroupState.Empty) => true, // the tombstone could not be written
            _ => false,
        };
        if (!legal)
        {
            throw new InvalidOperationException($"Group {GroupId} cannot go from {State} to {state}.");
        }

        if (state != GroupState.Dead && State != GroupState.Dead)
        {
            StateTimestampMs = nowMs;
        }

        State = state;
    }

    public void Add(GroupMember member, string protocolType)
    {
        if (members.Count == 0)
        {
            ProtocolType = protocolType;
        }

        members.Add(member.MemberId, member);
        if (member.GroupInstanceId is { } instance)
        {
            staticMembers.Add(instance, member.MemberId);
        }

        CountSupport(member.Protocols, 1);
        if (member.AwaitingJoin is not null)
        {
            AwaitingJoinCount++;
        }

        LeaderId ??= member.MemberId;
        PendingMembers.Remove(member.MemberId);
    }

    /// <summary>Takes the member out. Its waiting requests must have been answered.</summary>
    public void Remove(GroupMember member)
    {
        if (!members.Remove(member.MemberId))
        {
            return;
        }

        if (member.AwaitingJoin is not null)
        {
            AwaitingJoinCount--;
            member.AwaitingJoin = null;
        }

        CountSupport(member.Protocols, -1);
        if (member.GroupInstanceId is { } instance)
        {
            staticMembers.Remove(instance);
        }

        PendingSync.Remove(member.MemberId);
        if (IsLeader(member))
        {
            LeaderId = members.Count > 0 ? members.GetAt(0).Key : null;
        }
    }

    /// <summary>Notes who is not in the group any more, and why.</summary>
    public void NoteGone(string memberId, RebalanceCause cause) => gone.Add(new Departure(memberId, cause));

    /// <summary>Who went since this was asked last.</summary>
    public IReadOnlyList<Departure> TakeGone()
    {
        if (gone.Count == 0)
        {
            return [];
        }

        var taken = gone;
        gone = [];
        return taken;
    }

    /// <summary>Gives a static member another id, in the same place. Its waiting requests must have been answered.</summary>
    public void ChangeId(GroupMember member, string newMemberId)
    {
        var oldMemberId = member.MemberId;
        var place = members.IndexOf(oldMemberId);
        members.RemoveAt(place);
        member.MemberId = newMemberId;
        members.Insert(place, newMemberId, member);
        staticMembers[member.GroupInstanceId!] = newMemberId;
        if (PendingSync.Remove(oldMemberId))
        {
            PendingSync.Add(newMemberId);
        }

        if (LeaderId == oldMemberId)
        {
            LeaderId = newMemberId;
        }
    }

    public void ChangeProtocols(GroupMember member, IReadOnlyList<GroupProtocol> protocols)
    {
        CountSupport(member.Protocols, -1);
        member.Protocols = protocols;
        CountSupport(protocols, 1);
    }

    public void AwaitJoin(GroupMember member, RequestToken token)
    {
        member.AwaitingJoin = token;
        AwaitingJoinCount++;
    }

    /// <summary>The token of the waiting join, which the caller answers now.</summary>
    public RequestToken? TakeJoin(GroupMember member)
    {
        var token = member.AwaitingJoin;
        if (token is not null)
        {
            member.AwaitingJoin = null;
            AwaitingJoinCount--;
        }

        return token;
    }

    /// <summary>Whether somebody with these protocols could be a member beside the ones there are.</summary>
    public bool CanServe(string protocolType, IReadOnlyList<GroupProtocol> protocols)
    {
        if (State == GroupState.Empty)
        {
            return protocolType.Length > 0 && protocols.Count > 0;
        }

        return ProtocolType == protocolType && protocols.Any(protocol => supporters.GetValueOrDefault(protocol.Name) == members.Count);
    }

    /// <summary>Each member votes for the protocol it prefers among those that all support; the most votes win, the earlier name on a draw.</summary>
    public string SelectProtocol()
    {
        var votes = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach (var member in members.Values)
        {
            foreach (var protocol in member.Protocols)
            {
                if (supporters[protocol.Name] == members.Count)
                {
                    votes[protocol.Name] = votes.GetValueOrDefault(protocol.Name) + 1;
                    break;
                }
            }
        }

        return votes.MaxBy(vote => vote.Value).Key;
    }

    /// <summary>Keeps the leader if it joined, else takes the first who did; false when nobody did.</summary>
    public bool ElectLeaderAmongJoined()
    {
        if (LeaderId is null)
        {
            return false;
        }

        if (members[LeaderId].AwaitingJoin is not null)
        {
            return true;
        }

        foreach (var member in members.Values)
        {
            if (member.AwaitingJoin is not null)
            {
                LeaderId = member.MemberId;
                return true;
            }
        }

        return false;
    }

    public void StartGeneration(long nowMs)
    {
        Generation++;
        PendingSync.Clear();
        Protocol = members.Count > 0 ? SelectProtocol() : null;
        Topics = ReadTopics();
        TransitionTo(members.Count > 0 ? GroupState.CompletingRebalance : GroupState.Empty, nowMs);
    }

    /// <summary>The group as it is written to the log.</summary>
    /// <param name="assignments">Instead of the members' own, when not null.</param>
    public GroupSnapshot Snapshot(IReadOnlyDictionary<string, ReadOnlyMemory<byte>>? assignments = null) => new(
        ProtocolType ?? "", Generation, Protocol, LeaderId, StateTimestampMs, [.. members.Values.Select(member => new MemberSnapshot(
            member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost, member.RebalanceTimeoutMs, member.SessionTimeoutMs,
            member.Metadata(Protocol), assignments is null ? member.Assignment : assignments.GetValueOrDefault(member.MemberId)))]);

    /// <summary>
    /// Those of the last generation who are still there. It names no leader, which tells whoever restores it that they have to join again; Kafka reads
    /// such a group too, as a stable one.
    /// </summary>
    public GroupSnapshot SnapshotBetweenGenerations()
    {
        var isNew = members.Values.Where(member => member.IsNew).Select(member => member.MemberId).ToHashSet();
        var all = Snapshot();
        return all with { Leader = null, Members = [.. all.Members.Where(member => !isNew.Contains(member.MemberId))] };
    }

    /// <summary>Begins a group without members from what the log has of it.</summary>
    public void Restore(GroupSnapshot snapshot)
    {
        ProtocolType = snapshot.ProtocolType.Length == 0 ? null : snapshot.ProtocolType;
        Generation = snapshot.Generation;
        Protocol = snapshot.Protocol;
        LeaderId = snapshot.Leader;
        IsBetweenGenerations = snapshot is { Leader: null, Members.Count: > 0 };
        StateTimestampMs = snapshot.StateTimestampMs;
        State = snapshot.Members.Count == 0 ? GroupState.Empty : GroupState.Stable;
        foreach (var stored in snapshot.Members)
        {
            var member = new GroupMember(stored.MemberId, stored.GroupInstanceId, stored.ClientId, stored.ClientHost)
            {
                RebalanceTimeoutMs = stored.RebalanceTimeoutMs,
                SessionTimeoutMs = stored.SessionTimeoutMs,
                Protocols = [new GroupProtocol(snapshot.Protocol ?? "", stored.Subscription)],
                Assignment = stored.Assignment,
            };
            Add(member, snapshot.ProtocolType);
        }

        if (LeaderId is not null && !members.ContainsKey(LeaderId))
        {
            LeaderId = members.Count > 0 ? members.GetAt(0).Key : null;
        }

        Topics = ReadTopics();
    }

    private HashSet<string>? ReadTopics()
    {
        if (!IsConsumerGroup)
        {
            return null;
        }

        var topics = new HashSet<string>();
        foreach (var member in members.Values)
        {
            if (!SubscribedTopics.TryAddTo(topics, member.Metadata(Protocol).Span))
            {
                return null;
            }
        }

        return topics;
    }

    private void CountSupport(IReadOnlyList<GroupProtocol> protocols, int change)
    {
        foreach (var protocol in protocols)
        {
            var count = supporters.GetValueOrDefault(protocol.Name) + change;
            if (count == 0)
            {
                supporters.Remove(protocol.Name);
            }
            else
            {
                supporters[protocol.Name] = count;
            }
        }
    }
}
