namespace ActorBroker.Mqtt.State;

internal enum OperatorAction
{
    /// <summary>Lists the sessions whose client id, principal or address contains the text.</summary>
    ListClients,

    /// <summary>Lists the subscriptions whose client id or filter contains the text.</summary>
    ListSubscriptions,

    /// <summary>Returns the session with the text as its client id, and all its subscriptions.</summary>
    Describe,

    /// <summary>Closes the connection of the client with the text as its id.</summary>
    Disconnect,

    /// <summary>Ends the session of the client with the text as its id.</summary>
    Delete,
}

/// <summary>Asks a node about its connections, and the coordinator also about the sessions without one.</summary>
/// <param name="Limit">The maximum number of items, which are the first in the order of client ids and filters.</param>
internal sealed record OperatorRequest(OperatorAction Action, string Text, int Limit) : NodeMessage;

/// <param name="Matches">The number of items without the limit, or of the clients that were affected.</param>
internal sealed record OperatorReply(int Matches, MqttClientInfo[] Clients, MqttSubscriptionInfo[] Subscriptions) : NodeMessage
{
    public int Connected { get; init; }

    /// <summary>Gets the number of sessions without a connection; null if the node is not the coordinator.</summary>
    public int? Offline { get; init; }

    /// <summary>Gets the shared subscriptions with the most waiting messages.</summary>
    public MqttGroupInfo[] Groups { get; init; } = [];
}

/// <param name="Node">The node of the connection; null if there is none.</param>
/// <param name="Version">3 for MQTT 3.1, 4 for 3.1.1, or 5.</param>
/// <param name="ExpirySeconds">0 for a session that ends with its connection, and 4294967295 for one that never expires.</param>
/// <param name="Queued">The estimated number of messages that wait to be sent.</param>
internal sealed record MqttClientInfo(
    string ClientId, string Principal, string Address, int? Node, int Version, uint ExpirySeconds, long ConnectedMs, int Subscriptions,
    long Queued, int InFlight)
{
    /// <summary>Gets mqtt, mqtts, ws or wss, while the client is connected.</summary>
    public string? Transport { get; init; }

    public int? KeepAliveSeconds { get; init; }

    public long? DisconnectedMs { get; init; }

    public string? WillTopic { get; init; }
}

internal sealed record MqttSubscriptionInfo(
    string ClientId, string Filter, int Qos, bool NoLocal, bool RetainAsPublished, int Id, bool IsConnected);

internal sealed record MqttGroupInfo(string Filter, int Members, int Connected, long Queued);
