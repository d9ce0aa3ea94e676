using System.Text;
using ActorBroker.Model.Budgets;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>A connected session's subscriptions, and the handling of SUBSCRIBE and UNSUBSCRIBE.</summary>
/// <remarks>A subscription that is removed or replaced is retired: it stays until the messages that it has matched are sent.</remarks>
internal sealed class SessionSubscriptions(ClientSession session)
{
    private const int MaxFilterBytes = 1 << 20;

    private readonly Dictionary<string, ActiveSubscription> active = [];

    /// <summary>The active and the retired subscriptions, from the oldest to the newest.</summary>
    private readonly List<ActiveSubscription> all = [];
    private FilterIndex<ActiveSubscription>? own;
    private int filterBytes;
    private int retiredBytes;

    public Dictionary<string, ActiveSubscription>.ValueCollection Active => active.Values;

    /// <summary>Gets whether the session has, or has had, a shared subscription.</summary>
    public bool HasShared { get; private set; }

    /// <summary>Gets the active and the retired subscriptions, apart from the shared ones.</summary>
    public IEnumerable<ActiveSubscription> Unshared => all.Where(static one => !TopicFilters.IsShared(one.Value.Filter));

    /// <summary>Gets the messages below $SYS; null until the client subscribes to any.</summary>
    public StatisticsFeed? Statistics { get; private set; }

    /// <summary>Gets whether the retired subscriptions have reached the same limits as the active ones have.</summary>
    private bool HasTooManyRetired =>
        all.Count - active.Count >= Services.Context.Options.MaxSubscriptions || retiredBytes >= MaxFilterBytes;

    private SessionShare Services => session.Services;

    public MqttSubscription? Find(string filter) => active.GetValueOrDefault(filter)?.Value;

    /// <summary>Returns the session's own subscriptions that match a topic, for a record that was not routed to it just now.</summary>
    public List<HashSet<ActiveSubscription>> Match(string topic)
    {
        if (own is null)
        {
            own = new();
            foreach (var subscription in Unshared)
            {
                own.Add(subscription.Value.Filter, subscription);
            }
        }

        return own.Match(topic);
    }

    /// <summary>Adopts the stored subscriptions, and removes those that the client may no longer have.</summary>
    public void Restore(MqttSubscription[] stored)
    {
        var revoked = Array.FindAll(stored, one => one.Until is null && session.Access.CheckSubscribe(one.Filter) is not null);
        foreach (var subscription in stored)
        {
            Add(subscription).HasMatched = true;
        }

        foreach (var subscription in revoked)
        {
            Unsubscribe(subscription.Filter);
            MqttTrace.SubscriptionRevoked(Services.Context.Logger, MqttTrace.Quote(subscription.Filter), MqttTrace.Quote(session.ClientId));
        }
    }

    /// <summary>Returns the subscriptions that the coordinator stores.</summary>
    public MqttSubscription[] Snapshot()
    {
        var stored = all.Select(static one => one.Value).Where(one => session.StoresSubscriptions || TopicFilters.IsShared(one.Filter));

        // Release 0.5.0 would take a retired subscription for an active one.
        return Services.Context.IsUpgraded
            ? [.. stored]
            : [.. stored.GroupBy(static one => one.Filter).Select(static same => same.Last() with { Since = same.First().Since })
                .Where(static one => one.Until is null)];
    }

    public void Tick()
    {
        Statistics?.Refresh();
        RemoveFinished();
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
        RemoveFinished();
        var read = Services.Tail.Positions;
        var results =
            packet.Filters.ConvertAll(request => (IsNew: Find(request.Filter) is null, Refusal: Subscribe(request, packet, read)));
        var ends = await Services.Engine.SyncAsync();
        if (!session.Connection.IsOpen)
        {
            return;
        }

        var since = ends.Zip(read).All(static pair => pair.First <= pair.Second)
            ? read
            : [.. read.Select((offset, stream) => Math.Max(offset, ends.ElementAtOrDefault(stream)))];
        foreach (var (request, (isNew, _)) in packet.Filters.Zip(results).Where(static one => one.Second.Refusal is null))
        {
            if (isNew)
            {
                active[request.Filter].Value = ValueOf(request, packet, since);
                Touch(request.Filter);
            }
            else if (Find(request.Filter) is var previous && previous != ValueOf(request, packet, previous!.Since))
            {
                Unsubscribe(request.Filter);
                Add(ValueOf(request, packet, session.Outbox.Routed()));
            }

            if (!TopicFilters.IsShared(request.Filter)
                && (request.RetainHandling == RetainHandling.Always || (request.RetainHandling == RetainHandling.IfNew && isNew)))
            {
                session.Outbox.ReplayRetained(request.Filter, since);
                Statistics?.Replay(Find(request.Filter)!);
            }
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
        foreach (var subscription in all)
        {
            Services.Subscriptions.Remove(subscription.Value.Filter, subscription);
        }
    }

    private static int CostOf(string filter) => Encoding.UTF8.GetByteCount(filter) + TopicFilters.DepthCostOf(filter);

    private PublishRefusal? CheckMemory(string filter)
    {
        var live = session.Connection.Memory.Objects.Holder;
        var stored = live.Account[MemoryUse.Sessions];
        var tightest = session.StoresSubscriptions && stored.Room < live.Room ? stored : live;
        return tightest.Room < SessionMemory.Of(filter) ? new(ReasonCode.QuotaExceeded, tightest.Deny()) : null;
    }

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
                : HasTooManyRetired && previous != ValueOf(request, packet, previous?.Since)
                    ? new(ReasonCode.QuotaExceeded, "too many earlier subscriptions still have waiting messages; receive those first")
                : session.Access.CheckSubscribe(filter) ?? (previous is null ? CheckMemory(filter) : null);
        if (refusal is not null)
        {
            Services.Context.Counters.RefusedSubscriptions++;
            return refusal;
        }

        // An existing subscription still applies to the records that this node has not read yet.
        if (previous is null)
        {
            Add(ValueOf(request, packet, since));
        }

        return null;
    }

    private MqttSubscription ValueOf(FilterRequest request, FilterPacket packet, long[]? since)
    {
        var isBridge = session.Connection.IsBridge;
        var noLocal = request.NoLocal || (isBridge && !TopicFilters.IsShared(request.Filter));
        return new(request.Filter, request.Qos, noLocal, request.RetainAsPublished || isBridge, packet.SubscriptionId, since);
    }

    private PublishRefusal? Unsubscribe(string filter)
    {
        if (!active.Remove(filter, out var subscription))
        {
            return new(TopicFilters.PatternOf(filter) is null
                ? ReasonCode.TopicFilterInvalid
                : ReasonCode.NoSubscriptionExisted, "the filter is invalid");
        }

        session.Outbox.KeepReplays(subscription.Value);
        subscription.Value = subscription.Value with { Until = session.Outbox.Routed() };
        filterBytes -= CostOf(filter);
        session.Connection.Memory.Objects.Add(-SessionMemory.Of(filter));
        retiredBytes += CostOf(filter);
        if (!subscription.HasMatched || TopicFilters.IsShared(filter) || session.Outbox.HasPassed(subscription.Value.Until))
        {
            Remove(subscription);
        }

        Touch(filter);
        return null;
    }

    private void Touch(string filter)
    {
        if (session.StoresSubscriptions || TopicFilters.IsShared(filter))
        {
            session.Journal.TouchSubscriptions();
        }
    }

    private void RemoveFinished()
    {
        if (all.Count > active.Count)
        {
            all.FindAll(one => one.Value.Until is { } until && session.Outbox.HasPassed(until)).ForEach(Remove);
        }
    }

    private void Remove(ActiveSubscription retired)
    {
        var filter = retired.Value.Filter;
        all.Remove(retired);
        Services.Subscriptions.Remove(filter, retired);
        own?.Remove(filter, retired);
        retiredBytes -= CostOf(filter);
        Touch(filter);
    }

    private ActiveSubscription Add(MqttSubscription value)
    {
        var subscription = new ActiveSubscription(session.Outbox, value);
        all.Add(subscription);
        if (value.Until is null)
        {
            active[value.Filter] = subscription;
            filterBytes += CostOf(value.Filter);
            session.Connection.Memory.Objects.Add(SessionMemory.Of(value.Filter));
        }
        else
        {
            retiredBytes += CostOf(value.Filter);
        }

        if (TopicFilters.IsShared(value.Filter))
        {
            HasShared = true;
        }
        else
        {
            Services.Subscriptions.Add(value.Filter, subscription);
            own?.Add(value.Filter, subscription);
            Statistics ??= TopicFilters.IsSystem(value.Filter) ? new(session) : null;
        }

        return subscription;
    }
}
