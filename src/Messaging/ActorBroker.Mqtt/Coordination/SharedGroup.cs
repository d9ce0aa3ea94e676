using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Assigns each message of one shared subscription to a connected member that has room for it.</summary>
internal sealed class SharedGroup
{
    /// <summary>Limits the records of one decision.</summary>
    private const int MaxAssignments = 2000;

    private readonly CoordinatorParts parts;
    private readonly OffsetBacklog backlog = new();
    private readonly List<StreamOffset> returned = [];
    private readonly OrderedDictionary<CoordinatedSession, MqttSubscription> members = [];
    private readonly Action wake;
    private long[] next;
    private int turn;
    private bool isScheduled;

    public SharedGroup(CoordinatorParts parts, string filter, StoredSharedGroup stored)
    {
        (this.parts, Filter, Pattern, next, wake) = (parts, filter, TopicFilters.PatternOf(filter)!, [.. stored.Next ?? []], Schedule);
        returned.AddRange(stored.Returned ?? []);
        Array.ForEach(stored.Backlog ?? [], backlog.Add);
    }

    public string Filter { get; }

    public string Pattern { get; }

    public IDictionary<CoordinatedSession, MqttSubscription> Members => members;

    /// <inheritdoc cref="StoredSharedGroup.Next"/>
    public long[] Next => next;

    public long Queued => backlog.Count + returned.Count;

    /// <summary>Returns whether the backlog has changed. QoS 0 does not wait for a member to connect.</summary>
    public bool Add(MqttMessage message)
    {
        if (message.Position.IsBefore(next) || (message.Qos == 0 && members.Keys.All(static member => member.Holder is null)))
        {
            return false;
        }

        parts.Store.Reader.Enqueue(backlog, message);
        Schedule();
        return true;
    }

    /// <inheritdoc cref="OffsetBacklog.TrimBelow"/>
    public long TrimBelow(int stream, long offset) => backlog.TrimBelow(stream, offset);

    /// <summary>Takes back a message that a member has not delivered.</summary>
    public void Return(StreamOffset position)
    {
        returned.Add(position);
        Schedule();
    }

    public void Schedule()
    {
        if (!isScheduled && !(backlog.IsEmpty && returned is []))
        {
            isScheduled = true;
            parts.Writer.Decide(Assign);
        }
    }

    public void Save()
    {
        if (members.Count > 0)
        {
            parts.Writer.Changes.Put(
                StateKeys.Group + Filter, new(next, [.. backlog.Ranges], [.. returned]), MqttJson.Default.StoredSharedGroup);
        }
    }

    private void Assign()
    {
        isScheduled = false;
        Dictionary<CoordinatedSession, List<SharedAssignment>> assigned = [];
        var count = 0;
        for (; count < MaxAssignments && FindMember() is { } index && TakeNext() is { } position; count++)
        {
            var (member, subscription) = members.GetAt(index);
            member.Assigned.Add(new(++member.Assignments, position, subscription with { Since = null }));
            (assigned.TryGetValue(member, out var own) ? own : assigned[member] = []).Add(member.Assigned[^1]);
            turn = index + 1;
        }

        foreach (var (member, assignments) in assigned)
        {
            member.SaveProgress(parts.Writer.Changes);
            parts.Writer.Reply(parts.Links.Find(member.Holder)!.Channel, new AssignMessages(member.Holder!.Connection, [.. assignments]));
        }

        if (count > 0)
        {
            Save();
        }

        if (count == MaxAssignments)
        {
            Schedule();
        }
    }

    private int? FindMember()
    {
        for (var step = 0; step < members.Count; step++)
        {
            var index = (turn + step) % members.Count;
            if (members.GetAt(index).Key is var member && member.Assigned.Count + member.SharedInFlight < member.Stored.Terms.Window
                && parts.Links.Find(member.Holder) is not null)
            {
                return index;
            }
        }

        return null;
    }

    private StreamOffset? TakeNext()
    {
        if (returned is [var first, ..])
        {
            returned.RemoveAt(0);
            return first;
        }

        if (parts.Store.Reader.Peek(backlog, message => TopicFilters.Matches(Pattern, message.Topic), wake)?.Position is not { } position)
        {
            return null;
        }

        backlog.Take(position);
        Array.Resize(ref next, Math.Max(next.Length, position.Stream + 1));
        next[position.Stream] = position.Offset + 1;
        return position;
    }
}

/// <summary>What the parts of one coordinator share.</summary>
internal sealed record CoordinatorParts(EngineContext Context, MessageStore Store, StateWriter Writer, CoordinatorLinks Links);
