namespace ActorBroker.Guarantees.Ports;

[Flags]
internal enum Transport
{
    Plain = 0,
    Tls = 1,
    WebSocket = 2,
}

/// <summary>A way into a node: a protocol at a listener.</summary>
/// <param name="Setting">The setting of the listener.</param>
internal sealed record Port(string Setting, Transport Transport, Func<PortClient> CreateClient)
{
    public static IReadOnlyList<Port> All { get; } =
    [
        .. Pair<KafkaPortClient>("listeners"),
        .. Pair<ConsoleClient>("console.listener"),
        .. Pair<RestClient>("rest.listener"),
        .. Pair<RegistryClient>("registry.listener"),
        .. Pair<ConnectClient>("connect.listener"),
        .. Pair<SqlClient>("sql.listener"),
        .. Pair<ManagementClient>("amqp.management-listener"),
        .. Pair<Amqp091Client>("amqp.listener", "amqp.tls-listener"),
        .. Pair<Amqp10Client>("amqp.listener", "amqp.tls-listener"),
        .. Pair<Amqp10Client>("amqp.listener", "amqp.tls-listener", Transport.WebSocket),
        .. Pair<ServiceBusPortClient>("amqp.listener", "amqp.tls-listener"),
        new("azure.administration-listener", Transport.Tls | Transport.WebSocket, () => new ServiceBusPortClient()),
        .. Pair<AdministrationClient>("amqp.listener", "azure.administration-listener"),
        .. Pair<MessagePostClient>("amqp.listener", "azure.administration-listener"),
        .. Pair<EventGridClient>("event-grid.listener", "event-grid.tls-listener"),
        .. Pair<MqttPortClient>("mqtt.listener", "mqtt.tls-listener"),
        .. Pair<MqttPortClient>("mqtt.websocket-listener", "mqtt.websocket-tls-listener", Transport.WebSocket),
        .. Pair<StompPortClient>("stomp.listener", "stomp.tls-listener"),
        .. Pair<StompPortClient>("stomp.websocket-listener", "stomp.websocket-tls-listener", Transport.WebSocket),
    ];

    /// <summary>Gets a client that never connects, for what it tells about the protocol.</summary>
    public PortClient Kind { get; } = CreateClient();

    public bool IsTls => Transport.HasFlag(Transport.Tls);

    public string Form => Transport.HasFlag(Transport.WebSocket) ? IsTls ? "WebSocket with TLS" : "WebSocket" : IsTls ? "TLS" : "plain";

    public string Name => $"{Kind.Title}, {Form}";

    private static Port[] Pair<T>(string setting, string? tlsSetting = null, Transport transport = Transport.Plain)
        where T : PortClient, new() =>
        [new(setting, transport, () => new T()), new(tlsSetting ?? setting, transport | Transport.Tls, () => new T())];
}
