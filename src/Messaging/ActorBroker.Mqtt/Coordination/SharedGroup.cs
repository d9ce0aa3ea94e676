using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Assigns each message of one shared subscription to a connected member that has room for it.</summary>
internal sealed class SharedGroup : IndexedBacklog
{
    /// <summary>Limits the records of one decision.</summary>
    private const int MaxAssignments = 2000;

    private readonly CoordinatorParts parts;
    private readonly List<StreamOffset> returned = [];
    private readonly OrderedDictionary<CoordinatedSession, MqttSubscription> members = [];
    private readonly Action wake;
    private long[] next;
    private int turn;
    private bool isScheduled;

    /// <param name="since">The offsets at which a new group starts.</param>
    /// <param name="records">The session topic's records while the coordinator is loading; otherwise empty.</param>
    public SharedGroup(CoordinatorParts parts, string filter, long[] since, Dictionary<string, byte[]> records)
    {
        var stored = StateChanges.Decode(
            parts.Context, parts.Context.Options.SessionTopic, filter, records.GetValueOrDefault(StateKeys.Group + filter),
            MqttJson.Default.StoredSharedGroup, static _ => true) ?? new(since, null, null);
        (this.parts, Filter, Pattern, next, wake) = (parts, filter, TopicFilters.PatternOf(filter)!, [.. stored.Next ?? []], Schedule);
        returned.AddRange(stored.Returned ?? []);
        LoadBacklog(parts.Context, records, stored.Backlog);
        foreach (var (stream, offset) in next.Index())
        {
            Backlog.TrimBelow(stream, offset);
        }
    }

    public string Filter { get; }

    public string Pattern { get; }

    public IDictionary<CoordinatedSession, MqttSubscription> Members => members;

    /// <inheritdoc cref="StoredSharedGroup.Next"/>
    public long[] Next => next;

    public long Queued => Backlog.Count + returned.Count;

    public IEnumerable<StreamOffset> Returned => returned;

    protected override string BacklogKey => StateKeys.GroupBacklog + Filter;

    /// <summary>Returns whether a matching message must be assigned. QoS 0 does not wait for a member to connect.</summary>
    public bool Accepts(MqttMessage message) =>
        !message.Position.IsBefore(next) && (message.Qos > 0 || members.Keys.Any(static member => member.Holder is not null));

    public void End()
    {
        IsEnded = true;
        parts.Writer.Changes.Delete(StateKeys.Group + Filter);
        DeleteBacklog(parts.Writer.Changes);
        parts.Context.Counters.Drop(MessageDrop.SessionEnded, Queued);
    }

    /// <summary>Takes back a message that a member has not delivered.</summary>
    public void Return(StreamOffset position)
    {
        returned.Add(position);
        Schedule();
    }

    public void Schedule()
    {
        if (!isScheduled && !(Backlog.IsEmpty && returned is []))
        {
            isScheduled = true;
            parts.Writer.Decide(Assign);
        }
    }

    public override void SaveProgress()
    {
        if (members.Count > 0)
        {
            parts.Writer.Changes.Put(
                StateKeys.Group + Filter, new(next, PrepareInlineRanges(parts), [.. returned]), MqttJson.Default.StoredSharedGroup);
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
            member.SaveProgress();
            parts.Pins.Add(member);
            parts.Writer.Reply(parts.Links.Find(member.Holder)!.Channel, new AssignMessages(member.Holder!.Connection, [.. assignments]));
        }

        if (count > 0)
        {
            SaveDrops(parts);
            SaveProgress();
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

        if (parts.Store.Reader.Peek(Backlog, message => TopicFilters.Matches(Pattern, message.Topic), wake) is not { } found)
        {
            return null;
        }

        var position = found.Position;
        parts.Store.Reader.Take(Backlog, found);
        Array.Resize(ref next, Math.Max(next.Length, position.Stream + 1));
        next[position.Stream] = position.Offset + 1;
        return position;
    }
}

/// <summary>What the parts of one coordinator share.</summary>
internal sealed record CoordinatorParts(EngineContext Context, MessageStore Store, StateWriter Writer, CoordinatorLinks Links)
{
    public CopyDirectory Copies { get; } = new(Context, Writer);

    public PinnedMessages Pins { get; } = new();
}
