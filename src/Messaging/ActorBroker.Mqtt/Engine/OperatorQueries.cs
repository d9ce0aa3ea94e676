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

    private IEnumerable<CoordinatedSession> Offline => coordinator?.Sessions.All.Where(static session => session.Holder is null) ?? [];

    /// <summary>Returns the first items in the order of client ids and filters.</summary>
    public static OperatorReply Limit(
        int matches, IEnumerable<MqttClientInfo> clients, IEnumerable<MqttSubscriptionInfo> subscriptions, int limit) => new(
        matches, [.. clients.OrderBy(static one => one.ClientId, StringComparer.Ordinal).Take(limit)],
        [.. subscriptions.OrderBy(static one => one.ClientId, StringComparer.Ordinal)
            .ThenBy(static one => one.Filter, StringComparer.Ordinal).Take(limit)]);

    /// <summary>Combines the replies of several shares or nodes.</summary>
    public static OperatorReply Merge(OperatorRequest request, List<OperatorReply> replies) => Limit(
        replies.Sum(static one => one.Matches), replies.SelectMany(static one => one.Clients),
        replies.SelectMany(static one => one.Subscriptions), request.Action == OperatorAction.Describe ? int.MaxValue : request.Limit) with
    {
        Connected = replies.Sum(static one => one.Connected),
        Offline = replies.Max(static one => one.Offline),
        Groups = [.. replies.SelectMany(static one => one.Groups ?? [])],
    };

    public async Task ServeAsync(OperatorRequest request, INodeChannel channel)
    {
        var replies = await engine.AskSharesAsync(share => Serve(request, share) with { Connected = share.Connected.Count() });
        if (request.Action == OperatorAction.Delete && coordinator is not null)
        {
            coordinator.Delete(request.Text, existed => Send(new(existed ? 1 : 0, [], [])));
            return;
        }

        var offline = Offline.Where(one => Concerns(request, one.ClientId));
        var subscriptions = offline.SelectMany(static session =>
            session.Subscriptions.Select(one => Describe(session.ClientId, one, isConnected: false)));
        var groups = request.Action == OperatorAction.ListSubscriptions ? Groups().Where(one => Has(request, one.Filter)) : [];
        Send(Search(request, offline.Select(Describe), subscriptions) with { Groups = [.. groups.Take(MaxGroups)] });

        void Send(OperatorReply own) => channel.Send(Merge(request, [.. replies, own with { Offline = coordinator?.Sessions.Offline }]));
    }

    private static OperatorReply Serve(OperatorRequest request, SessionShare share)
    {
        var sessions = share.Connected.Where(one => Concerns(request, one.ClientId)).ToList();
        if (request.Action == OperatorAction.Disconnect)
        {
            sessions.ForEach(static one => one.Connection.Close(ReasonCode.AdministrativeAction, "an operator has closed the connection"));
            return new(sessions.Count, [], []);
        }

        var subscriptions = sessions.SelectMany(static session =>
            session.Subscriptions.Active.Select(one => Describe(session.ClientId, one.Value, isConnected: true)));
        return Search(request, sessions.Select(static one => one.Describe()), subscriptions);
    }

    private static OperatorReply Search(
        OperatorRequest request, IEnumerable<MqttClientInfo> clients, IEnumerable<MqttSubscriptionInfo> subscriptions)
    {
        switch (request.Action)
        {
            case OperatorAction.ListClients:
                var found = clients.Where(one => Has(request, one.ClientId) || Has(request, one.Principal) || Has(request, one.Address))
                    .ToList();
                return Limit(found.Count, found, [], request.Limit);
            case OperatorAction.ListSubscriptions:
                var matching = subscriptions.Where(one => Has(request, one.ClientId) || Has(request, one.Filter)).ToList();
                return Limit(matching.Count, [], matching, request.Limit);
            case OperatorAction.Describe:
                var same = clients.ToList();
                return Limit(same.Count, same, subscriptions, int.MaxValue);
            default:
                return new(0, [], []);
        }
    }

    private static bool Concerns(OperatorRequest request, string clientId) =>
        request.Action is OperatorAction.ListClients or OperatorAction.ListSubscriptions || clientId == request.Text;

    private static bool Has(OperatorRequest request, string value) => value.Contains(request.Text, StringComparison.OrdinalIgnoreCase);

    private static MqttClientInfo Describe(CoordinatedSession session)
    {
        var (stored, terms) = (session.Stored, session.Stored.Terms);
        return new(
            session.ClientId, terms.Principal, terms.Address, null, terms.Version, terms.ExpirySeconds, stored.ConnectedMs,
            session.Subscriptions.Count(), session.Backlog.Count, session.Progress.InFlight?.Length ?? 0)
        {
            DisconnectedMs = stored.DisconnectedMs,
            WillTopic = terms.Will?.Topic,
        };
    }

    private static MqttSubscriptionInfo Describe(string clientId, MqttSubscription one, bool isConnected) =>
        new(clientId, one.Filter, one.Qos, one.NoLocal, one.RetainAsPublished, one.Id, isConnected);

    private IEnumerable<MqttGroupInfo> Groups() => (coordinator?.Groups ?? []).OrderByDescending(static group => group.Queued)
        .Select(static group => new MqttGroupInfo(
            group.Filter, group.Members.Count, group.Members.Keys.Count(static one => one.Holder is not null), group.Queued));
}
