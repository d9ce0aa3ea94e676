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
    private int filterBytes;

    public Dictionary<string, ActiveSubscription>.ValueCollection Active => active.Values;

    /// <summary>Gets whether the session has, or has had, a shared subscription.</summary>
    public bool HasShared { get; private set; }

    private SessionServices Services => session.Services;

    public MqttSubscription? Find(string filter) => active.GetValueOrDefault(filter)?.Value;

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

    /// <summary>Applies a packet after everything that was published before it, and acknowledges it once the change is stored.</summary>
    public async Task ChangeAsync(PacketType type, FilterPacket packet)
    {
        await session.Inbox.WhenIdleAsync();
        await Services.Store.Tail.SyncAsync();
        if (!session.Connection.IsOpen)
        {
            return;
        }

        var (codes, reason) = (new byte[packet.Filters.Count], default(string));
        session.Outbox.IsHeld = true;
        foreach (var (index, request) in packet.Filters.Index())
        {
            var refusal = type == PacketType.Subscribe ? Subscribe(request, packet.SubscriptionId) : Unsubscribe(request.Filter);
            codes[index] = (byte?)refusal?.Code ?? request.Qos;
            reason ??= refusal?.Code >= ReasonCode.UnspecifiedError ? refusal.Reason : null;
        }

        await session.Journal.FlushAsync();
        if (session.Connection.IsOpen)
        {
            session.Outbox.IsHeld = false;
            session.Writer.AcknowledgeFilters(type == PacketType.Subscribe
                ? PacketType.SubAck
                : PacketType.UnsubAck, packet.PacketId, codes, reason);
        }
    }

    /// <summary>Stops routing to the session.</summary>
    public void Detach()
    {
        foreach (var (filter, subscription) in active)
        {
            Services.Subscriptions.Remove(filter, subscription);
        }
    }

    private PublishRefusal? Subscribe(FilterRequest request, int id)
    {
        var (filter, options, previous) = (request.Filter, Services.Context.Options, Find(request.Filter));
        var refusal = TopicFilters.PatternOf(filter) is not { } pattern || TopicFilters.LevelsOf(pattern) > options.MaxTopicLevels
            ? new(ReasonCode.TopicFilterInvalid, "the filter is invalid, or has more levels than mqtt.max-topic-levels")
            : previous is null
                && (active.Count >= options.MaxSubscriptions || filterBytes + Encoding.UTF8.GetByteCount(filter) > MaxFilterBytes)
                ? new(ReasonCode.QuotaExceeded, "the session is at mqtt.max-subscriptions")
                : session.Access.CheckSubscribe(filter);
        if (refusal is not null)
        {
            Services.Context.Counters.RefusedSubscriptions++;
            return refusal;
        }

        Set(new(filter, request.Qos, request.NoLocal, request.RetainAsPublished, id, previous is null
            ? Services.Store.Tail.Snapshot()
            : previous.Since));
        if (!TopicFilters.IsShared(filter)
            && (request.RetainHandling == RetainHandling.Always || (request.RetainHandling == RetainHandling.IfNew && previous is null)))
        {
            session.Outbox.ReplayRetained(filter);
        }

        Touch(filter);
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
        filterBytes -= Encoding.UTF8.GetByteCount(filter);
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
        filterBytes += Encoding.UTF8.GetByteCount(value.Filter);
        if (TopicFilters.IsShared(value.Filter))
        {
            HasShared = true;
        }
        else
        {
            Services.Subscriptions.Add(value.Filter, subscription);
        }
    }
}
