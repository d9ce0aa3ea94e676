using System.Text;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>A connected session's subscriptions, and the handling of SUBSCRIBE and UNSUBSCRIBE.</summary>
internal sealed class SessionSubscriptions(ClientSession session)
{
    private const int MaxFilterBytes = 1 << 20;

    private readonly Dictionary<string, ActiveSubscription> active = [];
    private FilterIndex<ActiveSubscription>? own;
    private int filterBytes;

    public Dictionary<string, ActiveSubscription>.ValueCollection Active => active.Values;

    /// <summary>Gets whether the session has, or has had, a shared subscription.</summary>
    public bool HasShared { get; private set; }

    private SessionShare Services => session.Services;

    public MqttSubscription? Find(string filter) => active.GetValueOrDefault(filter)?.Value;

    /// <summary>Returns the session's own subscriptions that match a topic, for a record that was not routed to it just now.</summary>
    public List<HashSet<ActiveSubscription>> Match(string topic)
    {
        if (own is null)
        {
            own = new();
            foreach (var (filter, subscription) in active.Where(static one => !TopicFilters.IsShared(one.Key)))
            {
                own.Add(filter, subscription);
            }
        }

        return own.Match(topic);
    }

    /// <summary>Adopts the stored subscriptions that the client may still have, and returns whether those are all.</summary>
    public bool Restore(MqttSubscription[] stored)
    {
        var isPermitted = stored.ToLookup(subscription => session.Access.CheckSubscribe(subscription.Filter) is null);
        isPermitted[true].ToList().ForEach(Set);
        foreach (var revoked in isPermitted[false])
        {
            MqttTrace.SubscriptionRevoked(Services.Context.Logger, MqttTrace.Quote(revoked.Filter), MqttTrace.Quote(session.ClientId));
        }

        return !isPermitted.Contains(false);
    }

    /// <summary>Handles SUBSCRIBE. A new subscription starts where the logs end when the packet arrives.</summary>
    public async Task SubscribeAsync(FilterPacket packet)
    {
        await session.Inbox.WhenIdleAsync();
        if (!session.Connection.IsOpen)
        {
            return;
        }

        // Until the ends are known, every match waits in the backlog, whose reader then skips the earlier ones.
        (session.HasSubscribed, session.Outbox.IsHeld) = (true, true);
        var read = Services.Tail.Positions;
        var results =
            packet.Filters.ConvertAll(request => (IsNew: Find(request.Filter) is null, Refusal: Subscribe(request, packet, read)));
        var ends = await Services.Engine.SyncAsync();
        var since = ends.Zip(read).All(static pair => pair.First <= pair.Second)
            ? read
            : [.. read.Select((offset, stream) => Math.Max(offset, ends.ElementAtOrDefault(stream)))];
        foreach (var (request, (isNew, _)) in packet.Filters.Zip(results).Where(static one => one.Second.Refusal is null))
        {
            var subscription = active[request.Filter];
            subscription.Value = isNew ? subscription.Value with { Since = since } : subscription.Value;
            if (!TopicFilters.IsShared(request.Filter)
                && (request.RetainHandling == RetainHandling.Always || (request.RetainHandling == RetainHandling.IfNew && isNew)))
            {
                session.Outbox.ReplayRetained(request.Filter, since);
            }

            Touch(request.Filter);
        }

        await AcknowledgeAsync(PacketType.SubAck, packet, results.ConvertAll(static result => result.Refusal));
    }

    /// <summary>Handles UNSUBSCRIBE, after everything that was published before it.</summary>
    public async Task UnsubscribeAsync(FilterPacket packet)
    {
        await session.Inbox.WhenIdleAsync();
        await Services.Engine.SyncAsync();
        await AcknowledgeAsync(PacketType.UnsubAck, packet, packet.Filters.ConvertAll(request => Unsubscribe(request.Filter)));
    }

    /// <summary>Stops routing to the session.</summary>
    public void Detach()
    {
        foreach (var (filter, subscription) in active)
        {
            Services.Subscriptions.Remove(filter, subscription);
        }
    }

    private static int CostOf(string filter) => Encoding.UTF8.GetByteCount(filter) + TopicFilters.DepthCostOf(filter);

    private async Task AcknowledgeAsync(PacketType type, FilterPacket packet, List<PublishRefusal?> refusals)
    {
        await session.Journal.FlushAsync();
        if (session.Connection.IsOpen)
        {
            session.Outbox.IsHeld = false;
            session.Writer.AcknowledgeFilters(
                type, packet.PacketId, [.. packet.Filters.Zip(refusals, static (request, refusal) => (byte?)refusal?.Code ?? request.Qos)],
                refusals.Find(static refusal => refusal?.Code >= ReasonCode.UnspecifiedError)?.Reason);
        }
    }

    private PublishRefusal? Subscribe(FilterRequest request, FilterPacket packet, long[] since)
    {
        var (filter, options, previous) = (request.Filter, Services.Context.Options, Find(request.Filter));
        var refusal = TopicFilters.PatternOf(filter) is not { } pattern || TopicFilters.LevelsOf(pattern) > options.MaxTopicLevels
            ? new(ReasonCode.TopicFilterInvalid, "the filter is invalid, or has more levels than mqtt.max-topic-levels")
            : previous is null
                && (active.Count >= options.MaxSubscriptions || filterBytes + CostOf(filter) > MaxFilterBytes)
                ? new(ReasonCode.QuotaExceeded, "the session is at mqtt.max-subscriptions")
                : session.Access.CheckSubscribe(filter);
        if (refusal is not null)
        {
            Services.Context.Counters.RefusedSubscriptions++;
            return refusal;
        }

        since = previous is null ? since : previous.Since ?? [];
        Set(new(filter, request.Qos, request.NoLocal, request.RetainAsPublished, packet.SubscriptionId, since));
        return null;
    }

    private PublishRefusal? Unsubscribe(string filter)
    {
        if (!active.Remove(filter, out var subscription))
        {
            return new(TopicFilters.PatternOf(filter) is null
                ? ReasonCode.TopicFilterInvalid
                : ReasonCode.NoSubscriptionExisted, "the filter is invalid");
        }

        Services.Subscriptions.Remove(filter, subscription);
        own?.Remove(filter, subscription);
        filterBytes -= CostOf(filter);
        Touch(filter);
        return null;
    }

    private void Touch(string filter)
    {
        if (session.IsPersistent || TopicFilters.IsShared(filter))
        {
            session.Journal.TouchSubscriptions();
        }
    }

    private void Set(MqttSubscription value)
    {
        if (active.TryGetValue(value.Filter, out var subscription))
        {
            subscription.Value = value;
            return;
        }

        active[value.Filter] = subscription = new(session.Outbox, value);
        filterBytes += CostOf(value.Filter);
        if (TopicFilters.IsShared(value.Filter))
        {
            HasShared = true;
        }
        else
        {
            Services.Subscriptions.Add(value.Filter, subscription);
            own?.Add(value.Filter, subscription);
        }
    }
}
