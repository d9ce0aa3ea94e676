using System.Text;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>A session as the coordinator knows it.</summary>
internal sealed class CoordinatedSession(CoordinatorParts parts, string clientId, StoredSession stored) : IndexedBacklog
{
    private static readonly PagedList<MqttSubscription> SubscriptionList = new(
        "subscriptions", MqttJson.Default.MqttSubscriptionArray, static (left, right) => left.Filter == right.Filter,
        static (left, right) => left with { Since = right.Since, Until = right.Until } == right
            && left.Since.AsSpan().SequenceEqual(right.Since) && left.Until.AsSpan().SequenceEqual(right.Until));

    private static readonly PagedList<InFlightDelivery> InFlightList = new(
        "in-flight", MqttJson.Default.InFlightDeliveryArray, static (left, right) => left.Id == right.Id && left.At == right.At,
        static (left, right) => left with { SubscriptionIds = right.SubscriptionIds } == right
            && left.SubscriptionIds.AsSpan().SequenceEqual(right.SubscriptionIds))
    {
        IsShortLived = true,
    };

    private static readonly PagedList<ReceivedId> ReceivedList =
        new("received", MqttJson.Default.ReceivedIdArray, static (left, right) => left.Id == right.Id, Equals) { IsShortLived = true };

    private static readonly PagedList<SharedAssignment> AssignedList =
        new("assigned", MqttJson.Default.SharedAssignmentArray, Equals, Equals) { IsShortLived = true };

    private PagedList<MqttSubscription>.Pages? subscriptionPages;
    private PagedList<InFlightDelivery>.Pages? inFlightPages;
    private PagedList<ReceivedId>.Pages? receivedPages;
    private PagedList<SharedAssignment>.Pages? assignedPages;
    private byte[]? clientIdBytes;
    private bool hasProgressRecord;

    public string ClientId => clientId;

    public StoredSession Stored { get; set; } = stored;

    public SessionHolder? Holder => Stored.Holder;

    public SessionProgress Progress { get; set; } = SessionProgress.None;

    /// <summary>Gets the subscriptions that the client has not removed or replaced.</summary>
    public IEnumerable<MqttSubscription> Subscriptions => (Stored.Subscriptions ?? []).Where(static one => one.Until is null);

    /// <summary>Gets or sets the offsets from which the holder drops messages, because the backlog is full.</summary>
    public long[]? FullFrom { get; set; }

    /// <summary>Gets the shared messages that the holder has not taken.</summary>
    public List<SharedAssignment> Assigned { get; } = [];

    /// <summary>Gets or sets what the session counts for in the memory budget.</summary>
    public long MemoryBytes { get; set; }

    public long Assignments { get; set; }

    /// <summary>Gets or sets the number of shared messages in flight.</summary>
    public int SharedInFlight { get; set; }

    /// <summary>Gets or sets the time at which the will is due or the session expires; null if no timer is set.</summary>
    public long? DueMs { get; set; }

    protected override string BacklogKey => StateKeys.Backlog + clientId;

    private StateChanges Changes => parts.Writer.Changes;

    /// <summary>Returns whether a subscription makes a message wait for this session.</summary>
    public bool Accepts(MqttSubscription subscription, MqttMessage message) =>
        message.Qos > 0 && subscription.Qos > 0 && subscription.AppliesAt(message.Position)
        && !(subscription.NoLocal && message.ClientId.Span.SequenceEqual(clientIdBytes ??= Encoding.UTF8.GetBytes(clientId)))
        && (Holder is not null || Progress.Unreadable?.Contains(message.KafkaTopic) != true)
        && Stored.Terms.Readable?.Allows(message.Topic) != false;

    /// <summary>Reads the session's other records.</summary>
    public void Load(Dictionary<string, byte[]> all)
    {
        var context = parts.Context;
        var subscriptions = SubscriptionList.Load(
            context, all, clientId, Stored.SubscriptionPages, Stored.Subscriptions, ref subscriptionPages);
        var valid = subscriptions?.Where(static one => one.Filter is not null && TopicFilters.PatternOf(one.Filter) is not null);
        Stored = Stored with { Subscriptions = valid?.ToArray(), SubscriptionPages = null };

        var key = StateKeys.Progress + clientId;
        var saved = StateChanges.Decode(
            context, context.Options.SessionTopic, key, all.GetValueOrDefault(key), MqttJson.Default.StoredProgress,
            static one => one.Progress is not null);
        LoadBacklog(context, all, saved?.Backlog);
        if (saved is not null)
        {
            hasProgressRecord = true;
            Assignments = saved.Assignments;
            Assigned.AddRange(AssignedList.Load(context, all, clientId, saved.AssignedPages, saved.Assigned, ref assignedPages) ?? []);
            Adopt(saved.Progress with
            {
                InFlight = InFlightList.Load(context, all, clientId, saved.InFlightPages, saved.Progress.InFlight, ref inFlightPages),
                Received = ReceivedList.Load(context, all, clientId, saved.ReceivedPages, saved.Progress.Received, ref receivedPages),
            });
        }
    }

    public void SaveDefinition()
    {
        // Offsets that the progress has passed would only make the record larger.
        var subscriptions = Stored.Subscriptions?.Select(one =>
            one.Since?.Index().All(since => since.Item <= Progress.Next?.ElementAtOrDefault(since.Index)) == true
                ? one with { Since = null }
                : one);
        var (pages, rest) = Save(SubscriptionList, subscriptions?.ToArray(), ref subscriptionPages);
        var record = Stored with { Subscriptions = rest, SubscriptionPages = pages };
        Changes.Put(StateKeys.Session + clientId, record, MqttJson.Default.StoredSession);
    }

    public override void SaveProgress()
    {
        var inFlight = Save(InFlightList, Progress.InFlight, ref inFlightPages);
        var received = Save(ReceivedList, Progress.Received?.OrderBy(static one => one.Id).ToArray(), ref receivedPages);
        var assigned = Save(AssignedList, Assigned is [] ? null : [.. Assigned], ref assignedPages);
        var progress = Progress with { InFlight = inFlight.Remainder, Received = received.Remainder };
        var record = new StoredProgress(progress, PrepareInlineRanges(parts), assigned.Remainder, Assignments)
        {
            InFlightPages = inFlight.Numbers,
            ReceivedPages = received.Numbers,
            AssignedPages = assigned.Numbers,
        };
        Changes.Put(StateKeys.Progress + clientId, record, MqttJson.Default.StoredProgress);
        hasProgressRecord = true;
    }

    public void DeleteRecords()
    {
        Changes.Delete(StateKeys.Session + clientId);
        DeleteBacklog(Changes);
        Save(SubscriptionList, null, ref subscriptionPages);
        if (hasProgressRecord)
        {
            Changes.Delete(StateKeys.Progress + clientId);
            Save(InFlightList, null, ref inFlightPages);
            Save(ReceivedList, null, ref receivedPages);
            Save(AssignedList, null, ref assignedPages);
        }
    }

    public void Adopt(SessionProgress progress)
    {
        (Progress, SharedInFlight) = (progress, progress.InFlight?.Count(static one => one.Group is not null) ?? 0);
        Assigned.RemoveAll(one => one.Number <= progress.LastAssignment);
        foreach (var (stream, offset) in Backlog.IsEmpty ? [] : (progress.Next ?? []).Index())
        {
            Backlog.TrimBelow(stream, offset);
        }

        foreach (var remaining in progress.Remaining ?? [])
        {
            Backlog.Reconcile(remaining);
        }

        FullFrom = Backlog.IsFull(parts.Context.Options) ? FullFrom : null;
        parts.Pins.Add(this);
    }

    private (int[]? Numbers, T[]? Remainder) Save<T>(PagedList<T> list, T[]? items, ref PagedList<T>.Pages? pages) =>
        parts.Context.IsUpgraded ? list.Save(Changes, clientId, items, ref pages) : (null, items);
}
