using ActorBroker.Client;

namespace ActorBroker.WebConsole;

/// <summary>
/// The node's MQTT service. Each method starts it, checks the caller's ACLs, and throws a <see
/// cref="ServiceException"/>.
/// </summary>
internal interface IConsoleMqtt
{
    /// <summary>Sends a request to all brokers, and merges their responses.</summary>
    /// <param name="text">The text to search for in a list, and otherwise a client id.</param>
    Task<MqttSurvey> SurveyAsync(Caller caller, MqttAction action, string text, int limit, CancellationToken cancellation);

    /// <summary>Returns the first retained messages that match a filter, as records without a partition number or an offset.</summary>
    Task<(int Matches, IEnumerable<ConsumeResult> Records)> ListRetainedAsync(
        Caller caller, string filter, int limit, CancellationToken cancellation);

    /// <summary>Returns false if the topic has no retained message.</summary>
    Task<bool> DeleteRetainedAsync(Caller caller, string topic, CancellationToken cancellation);
}

internal enum MqttAction
{
    ListClients,
    ListSubscriptions,
    Describe,
    Disconnect,
    EndSession,
}

/// <param name="Matches">The number of items without the limit, or of the clients that were affected.</param>
/// <param name="Offline">The number of sessions without a connection; null if the coordinator did not respond.</param>
/// <param name="Unreachable">The brokers that did not respond.</param>
internal sealed record MqttSurvey(
    int Matches, int Connected, int? Offline, IReadOnlyList<MqttClientRow> Clients, IReadOnlyList<MqttSubscriptionRow> Subscriptions,
    IReadOnlyList<MqttGroupRow> Groups, IReadOnlyList<int> Unreachable);

/// <summary>An MQTT session, with its connection if it has one.</summary>
/// <param name="Node">Null while the client is offline.</param>
/// <param name="Protocol">3.1, 3.1.1 or 5.</param>
/// <param name="Transport">mqtt, mqtts, ws or wss; null while the client is offline.</param>
/// <param name="ExpirySeconds">How long the session outlasts its connection; null if it never expires.</param>
/// <param name="Queued">The estimated number of messages that wait to be sent.</param>
internal sealed record MqttClientRow(
    string ClientId, string Principal, string Address, int? Node, string Protocol, string? Transport, int? KeepAliveSeconds,
    long? ExpirySeconds, long ConnectedMs, long? DisconnectedMs, int Subscriptions, long Queued, int InFlight, string? WillTopic);

/// <param name="Id">The subscription identifier; null for none.</param>
internal sealed record MqttSubscriptionRow(
    string ClientId, string Filter, int Qos, bool NoLocal, bool RetainAsPublished, int? Id, bool Connected);

/// <summary>A shared subscription.</summary>
internal sealed record MqttGroupRow(string Filter, int Members, int Connected, long Queued);
