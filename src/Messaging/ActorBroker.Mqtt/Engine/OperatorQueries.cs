using ActorBroker.Mqtt.Coordination;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Engine;

/// <summary>Responds to an operator with this node's part: its connections, and the offline sessions if it is the coordinator.</summary>
internal sealed class OperatorQueries(MqttEngine engine)
{
    private const int MaxGroups = 100;

    private readonly SessionCoordinator? coordinator = engine.Coordinator is { IsReady: true } ready ? ready : null;

    private IEnumerable<ClientSession> Connected =>
        engine.Sessions.Connections.Values.Where(static one => one.IsOpen).Select(static one => one.Session).OfType<ClientSession>();

    private IEnumerable<CoordinatedSession> Offline => coordinator?.Sessions.All.Where(static session => session.Holder is null) ?? [];

    /// <summary>Returns the first items in the order of client ids and filters.</summary>
    public static OperatorReply Limit(
        int matches, IEnumerable<MqttClientInfo> clients, IEnumerable<MqttSubscriptionInfo> subscriptions, int limit) => new(
        matches, [.. clients.OrderBy(static one => one.ClientId, StringComparer.Ordinal).Take(limit)],
        [.. subscriptions.OrderBy(static one => one.ClientId, StringComparer.Ordinal)
            .ThenBy(static one => one.Filter, StringComparer.Ordinal).Take(limit)]);

    public void Serve(OperatorRequest request, INodeChannel channel)
    {
        var text = request.Text;
        switch (request.Action)
        {
            case OperatorAction.Delete when coordinator is not null:
                coordinator.Delete(text, existed => Send(new(existed ? 1 : 0, [], [])));
                break;
            case OperatorAction.Disconnect:
                var found = Connected.Where(session => session.ClientId == text).ToList();
                found.ForEach(
                    static session => session.Connection.Close(ReasonCode.AdministrativeAction, "an operator has closed the connection"));
                Send(new(found.Count, [], []));
                break;
            case OperatorAction.ListClients:
                var clients = Clients(static _ => true).Where(one => Has(one.ClientId) || Has(one.Principal) || Has(one.Address)).ToList();
                Send(Limit(clients.Count, clients, [], request.Limit));
                break;
            case OperatorAction.ListSubscriptions:
                var subscriptions = Subscriptions(static _ => true).Where(one => Has(one.ClientId) || Has(one.Filter)).ToList();
                Send(Limit(subscriptions.Count, [], subscriptions,
                    request.Limit) with { Groups = [.. Groups().Where(one => Has(one.Filter)).Take(MaxGroups)] });
                break;
            case OperatorAction.Describe when Clients(id => id == text).ToList() is [_, ..] same:
                Send(Limit(same.Count, same, Subscriptions(id => id == text), int.MaxValue));
                break;
            default:
                Send(new(0, [], []));
                break;
        }

        bool Has(string value) => value.Contains(text, StringComparison.OrdinalIgnoreCase);

        void Send(OperatorReply reply) =>
            channel.Send(reply with { Connected = Connected.Count(), Offline = coordinator?.Sessions.Offline });
    }

    private static MqttClientInfo Describe(CoordinatedSession session)
    {
        var (stored, terms) = (session.Stored, session.Stored.Terms);
        return new(
            session.ClientId, terms.Principal, terms.Address, null, terms.Version, terms.ExpirySeconds, stored.ConnectedMs,
            stored.Subscriptions?.Length ?? 0, session.Backlog.Count, session.Progress.InFlight?.Length ?? 0)
        {
            DisconnectedMs = stored.DisconnectedMs,
            WillTopic = terms.Will?.Topic,
        };
    }

    private static MqttSubscriptionInfo Describe(string clientId, MqttSubscription one, bool isConnected) =>
        new(clientId, one.Filter, one.Qos, one.NoLocal, one.RetainAsPublished, one.Id, isConnected);

    private IEnumerable<MqttClientInfo> Clients(Func<string, bool> hasId) => Connected.Where(one => hasId(one.ClientId))
        .Select(static one => one.Describe()).Concat(Offline.Where(one => hasId(one.ClientId)).Select(Describe));

    private IEnumerable<MqttSubscriptionInfo> Subscriptions(Func<string, bool> hasId) => Connected.Where(one => hasId(one.ClientId))
        .SelectMany(static session => session.Subscriptions.Active.Select(one => Describe(session.ClientId, one.Value, isConnected: true)))
        .Concat(Offline.Where(one => hasId(one.ClientId))
            .SelectMany(static session => (session.Stored.Subscriptions ?? [])
                .Select(one => Describe(session.ClientId, one, isConnected: false))));

    private IEnumerable<MqttGroupInfo> Groups() => (coordinator?.Groups ?? []).OrderByDescending(static group => group.Queued)
        .Select(static group => new MqttGroupInfo(
            group.Filter, group.Members.Count, group.Members.Keys.Count(static one => one.Holder is not null), group.Queued));
}
