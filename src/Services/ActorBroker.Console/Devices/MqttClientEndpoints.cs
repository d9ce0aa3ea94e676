using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Devices;

/// <summary>MQTT's sessions and subscriptions, from all brokers.</summary>
internal static class MqttClientEndpoints
{
    private const int DefaultLimit = 500;
    private const int MaxLimit = 10_000;

    public static void Map(RouteTable routes)
    {
        routes.Get("/mqtt/clients?search&limit", "Lists connected and offline MQTT clients whose id, user or address contains a text.",
            static () => DeviceJson.Default.MqttClients, ListClientsAsync);
        routes.Ask("/mqtt/clients/describe", "Returns an MQTT client with its subscriptions.",
            static () => DeviceJson.Default.MqttClientBody, static () => DeviceJson.Default.MqttClientDetails, DescribeAsync);
        routes.Change("POST", "/mqtt/clients/disconnect", "Closes an MQTT client's connection. A persistent session remains.",
            static () => DeviceJson.Default.MqttClientBody, static () => DeviceJson.Default.MqttClientBody,
            static (request, body) => ChangeAsync(request, MqttAction.Disconnect, body));
        routes.Change("POST", "/mqtt/clients/end-session", "Disconnects an MQTT client, and deletes its session and waiting messages.",
            static () => DeviceJson.Default.MqttClientBody, static () => DeviceJson.Default.MqttClientBody,
            static (request, body) => ChangeAsync(request, MqttAction.EndSession, body));
        routes.Get(
            "/mqtt/subscriptions?search&limit", "Lists MQTT subscriptions and shared groups whose client id or filter contains a text.",
            static () => DeviceJson.Default.MqttSubscriptions, ListSubscriptionsAsync);
    }

    /// <summary>Checks a permission on the cluster, and returns null if MQTT has no state. Starting the service would create it.</summary>
    public static IConsoleMqtt? FindService(ConsoleRequest request, AclOperation operation)
    {
        if (request.Services is not { Host: { } host, Mqtt: { } mqtt })
        {
            throw new ProblemException(501, "NOT_IMPLEMENTED", "Only the console of a node has MQTT.");
        }

        request.Hosted.Caller.Demand(operation, AclResourceType.Cluster);
        return host.Node.ServicesWithState.Contains(Inventory.Mqtt) ? mqtt : null;
    }

    public static int LimitOf(ConsoleRequest request) => request.QueryNumber("limit", DefaultLimit, 1, MaxLimit);

    private static async Task<MqttClients> ListClientsAsync(ConsoleRequest request)
    {
        var found = await SurveyAsync(request, MqttAction.ListClients, request.Query("search") ?? "").ConfigureAwait(false);
        return new(found.Matches, found.Connected, found.Offline, found.Clients, OmissionsOf(found));
    }

    private static async Task<MqttSubscriptions> ListSubscriptionsAsync(ConsoleRequest request)
    {
        var found = await SurveyAsync(request, MqttAction.ListSubscriptions, request.Query("search") ?? "").ConfigureAwait(false);
        return new(found.Matches, found.Subscriptions, found.Groups, OmissionsOf(found));
    }

    private static async Task<MqttClientDetails> DescribeAsync(ConsoleRequest request, MqttClientBody body)
    {
        var found = await SurveyClientAsync(request, MqttAction.Describe, body).ConfigureAwait(false);

        // During a takeover, two nodes can report the same client.
        return new(
            found.Clients.MaxBy(static client => client.ConnectedMs)!, [.. found.Subscriptions.DistinctBy(static one => one.Filter)]);
    }

    private static async Task<MqttClientBody> ChangeAsync(ConsoleRequest request, MqttAction action, MqttClientBody body)
    {
        await SurveyClientAsync(request, action, body).ConfigureAwait(false);
        return body;
    }

    /// <summary>Reports a client as unknown only if every node that could know it has responded.</summary>
    private static async Task<MqttSurvey> SurveyClientAsync(ConsoleRequest request, MqttAction action, MqttClientBody body)
    {
        var found = await SurveyAsync(request, action, body.ClientId ?? "").ConfigureAwait(false);
        var isCertain = (found.Unreachable is [] || action == MqttAction.EndSession)
            && (found.Offline is not null || action == MqttAction.Disconnect);
        return found.Matches > 0 ? found
            : body.ClientId is null or "" ? throw ProblemException.BadInput("'clientId' must not be empty.")
            : !isCertain ? throw new ProblemException(
                503, "SERVICE_UNAVAILABLE", string.Join(' ', OmissionsOf(found)), "Retry, or run actorbroker doctor.")
            : throw ProblemException.NotFound(action == MqttAction.Disconnect
                ? "No MQTT client with this id is connected."
                : "No MQTT session has this client id.");
    }

    private static Task<MqttSurvey> SurveyAsync(ConsoleRequest request, MqttAction action, string text)
    {
        var service = FindService(
            request, action is MqttAction.Disconnect or MqttAction.EndSession ? AclOperation.Alter : AclOperation.Describe);
        var limit = LimitOf(request);
        return service?.SurveyAsync(request.Hosted.Caller, action, text, limit, request.Cancellation)
            ?? Task.FromResult(new MqttSurvey(0, 0, 0, [], [], [], []));
    }

    private static List<string> OmissionsOf(MqttSurvey found) =>
    [
        .. found.Unreachable.Order().Select(static node => $"Node {node} did not respond, so its clients are missing."),
        .. found.Offline is null
        ? ["The session coordinator did not respond, so offline sessions and shared groups are missing."]
        : (string[])[],
    ];
}
