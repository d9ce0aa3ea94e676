using System.Text;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime.Connections;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>A session on the node of its connection, from a successful claim until its end is stored.</summary>
internal sealed class ClientSession
{
    private const int MinRecordedBytes = 1024;

    private bool isEnded;

    public ClientSession(ClientConnection connection, SessionAccess access, ClaimSession claim)
    {
        (Connection, Access, ClientId, ClientIdBytes) = (connection, access, claim.ClientId, Encoding.UTF8.GetBytes(claim.ClientId));
        (Terms, WillTopic, ConnectedMs) = (claim.Terms with { Will = null }, claim.Terms.Will?.Topic, Services.Context.NowMs);
        (Journal, Inbox, Outbox, Window, Subscriptions) =
            (new(this, claim.Connection), new(this), new(this), new(this, Terms.Window), new(this));
    }

    public ClientConnection Connection { get; }

    public SessionShare Services => Connection.Services;

    public PacketWriter Writer => Connection.Writer;

    public Action Wake => Connection.Wake;

    public SessionAccess Access { get; }

    public string ClientId { get; }

    public byte[] ClientIdBytes { get; }

    public SessionTerms Terms { get; }

    public long ConnectedMs { get; }

    public string? WillTopic { get; }

    public SessionJournal Journal { get; }

    public SessionInbox Inbox { get; }

    public SessionOutbox Outbox { get; }

    public DeliveryWindow Window { get; }

    public SessionSubscriptions Subscriptions { get; }

    /// <summary>Gets or sets whether the connection has had a subscription. Most devices only publish.</summary>
    public bool HasSubscribed { get; set; }

    public bool IsPersistent => Terms.ExpirySeconds > 0;

    public bool IsResumed { get; private set; }

    /// <summary>Gets whether the coordinator has all subscriptions, and therefore knows the waiting messages.</summary>
    public bool StoresSubscriptions => IsPersistent || IsResumed;

    /// <summary>Gets whether deliveries are stored. Those of a shared subscription matter to its other members.</summary>
    public bool IsJournaled => StoresSubscriptions || Subscriptions.HasShared;

    /// <exception cref="MqttException">The node cannot check the subscriptions. Nothing has changed.</exception>
    public void Restore(SessionClaimed claimed)
    {
        IsResumed = true;
        Inbox.Restore(claimed.Progress.Received);
        Window.Restore(claimed.Progress.InFlight);
        Outbox.Restore(claimed);
        Subscriptions.Restore(claimed.Subscriptions ?? []);
    }

    public SessionProgress Progress() => new(Outbox.Next(), Window.Snapshot(), Inbox.Snapshot(), Outbox.Replays(), Outbox.LastAssignment)
    {
        Remaining = Services.Context.IsUpgraded ? Outbox.Remaining() : null,
        Unreadable = Services.Context.IsUpgraded ? Access.Unreadable : null,
    };

    /// <summary>Counts bytes against a quota, and wakes the connection at the end of a pause that they cause.</summary>
    public void Charge(ConnectionQuota quota, long bytes)
    {
        quota.Add(bytes);
        if (quota is { IsThrottled: false, UnrecordedBytes: >= MinRecordedBytes })
        {
            quota.Update(Services.Context.UptimeMs);
            if (quota.IsThrottled)
            {
                Connection.Run(PauseAsync(quota));
            }
        }
    }

    public void Deliver()
    {
        if (HasSubscribed || IsResumed)
        {
            Window.AwaitsRoom = false;
            Window.Advance();
            Outbox.Advance();
        }
    }

    /// <summary>Stores the end of a closed connection. The inbox must be idle, so that the will follows the last messages.</summary>
    public void End(ConnectionEnd end)
    {
        if (!isEnded)
        {
            isEnded = true;
            Journal.End(end);
            Subscriptions.Detach();
            Services.Context.Counters.Drop(MessageDrop.SessionEnded, StoresSubscriptions
                ? 0 : Outbox.Queued + (IsJournaled ? 0 : Window.InFlight));
        }
    }

    public MqttClientInfo Describe() => new(
        ClientId, Terms.Principal, Terms.Address, Services.Context.NodeId, Terms.Version, Terms.ExpirySeconds, ConnectedMs,
        Subscriptions.Active.Count, Outbox.Queued, Window.InFlight)
    {
        Transport = Connection.Transport,
        KeepAliveSeconds = Connection.KeepAliveSeconds,
        WillTopic = WillTopic,
    };

    private async Task PauseAsync(ConnectionQuota quota)
    {
        while (quota.IsThrottled)
        {
            await Services.Context.DelayAsync(EngineContext.TickMs);
            quota.Update(Services.Context.UptimeMs);
        }

        Wake();
    }
}
