using ActorBroker.Amqp;
using ActorBroker.Amqp.Management;
using ActorBroker.Azure.Administration;
using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Azure.Administration.EventGrid;
using ActorBroker.Azure.Connections;
using ActorBroker.Backup.Remote.Scheduling;
using ActorBroker.Connect.Hosting;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Mqtt;
using ActorBroker.Network.Outbound;
using ActorBroker.Queues;
using ActorBroker.Rest;
using ActorBroker.SchemaRegistry;
using ActorBroker.Services.Runtime.Hosting;
using ActorBroker.Sql.Hosting;
using ActorBroker.Stomp;
using ActorBroker.WebConsole.Hosting;

namespace ActorBroker.Services;

/// <summary>The services of the program and of test clusters. Only a factory may use a service's types, which loads them.</summary>
internal static class ServiceCatalog
{
    public static ServiceEntry[] Of(BrokerOptions options) =>
    [
        new(ConsoleService.Name, ConsoleService.Prefix, options.Console.Enabled,
            node => new ConsoleService(new ConsoleNode(options, node), ConsoleListener.AsksForCertificates(options))
            {
                OpenMqtt = static services => new ConsoleMqtt(services),
            }),
        new("rest", "/rest", options.Rest.Enabled, static _ => new RestService()) { Listener = options.Rest.Listener },
        new("registry", "/registry", options.Registry.Enabled, static _ => new RegistryService()) { Listener = options.Registry.Listener },
        new("connect", "/connect", options.Connect.Enabled, static _ => new ConnectService())
        {
            Listener = options.Connect.Listener,
            ActivationTopic = options.Connect.ConfigTopic,
        },
        new("iceberg", "/iceberg", options.Connect.Enabled, static _ => new IcebergCatalogService()),
        new("sql", "/sql", options.Sql.Enabled, static _ => new SqlService())
        {
            Listener = options.Sql.Listener,
            ActivationTopic = options.Sql.CommandTopic,
        },
        new("queues", null, options.Node.Roles.HasFlag(NodeRoles.Broker),
            static _ => new QueueService { CreatePushes = static queues => new PushDeliveries(queues, CreateWebhookHandler(queues)) })
        {
            ActivationTopic = options.Queues.Topic,
        },
        new("amqp", null, ServesAmqp(options),
            static _ => new AmqpService(static (endpoint, mailbox, usesSasl) => new Amqp10Connection(endpoint, mailbox, usesSasl)))
        {
            Protocol = ProtocolOf(
                options.Amqp.MaxConnections,
                ("amqp.listener", options.Amqp.Listener, null),
                ("amqp.tls-listener", options.Amqp.TlsListener, options.Amqp.Tls),
                (AmqpService.HttpListener, options.Azure.AdministrationListener, options.Amqp.Tls)),
        },
        new("amqp-management", "/rabbitmq", options.Node.Roles.HasFlag(NodeRoles.Broker), static _ => new ManagementService())
        {
            Listener = options.Amqp.ManagementListener,
            ListenerSetting = "amqp.management-listener",
        },
        new(ProtocolLogins.DefinitionsService, null, options.Amqp.LoadsAtStart && options.Node.Roles.HasFlag(NodeRoles.Broker),
            static _ => new StartupDefinitions())
        {
            StartsWithNode = true,
        },
        new("azure-administration", null, ServesAmqp(options), static _ => new AdministrationService()) { IsExclusive = true },
        new("event-grid", null, (options.EventGrid.Listener ?? options.EventGrid.TlsListener) is not null
            && options.Node.Roles.HasFlag(NodeRoles.Broker), static _ => new EventGridService())
        {
            IsExclusive = true,
            HttpPorts =
            [
                ("event-grid.listener", options.EventGrid.Listener, null),
                ("event-grid.tls-listener", options.EventGrid.TlsListener, options.Amqp.Tls),
            ],
        },
        new("mqtt", null, options.Node.Roles.HasFlag(NodeRoles.Broker), static _ => new MqttService())
        {
            ActivationTopic = options.Mqtt.SessionTopic,
            Protocol = ProtocolOf(options.Mqtt),
        },
        new("stomp", null, options.Node.Roles.HasFlag(NodeRoles.Broker) && options.Stomp.HasListener, static _ => new StompService())
        {
            Protocol = ProtocolOf(
                options.Stomp.MaxConnections,
                ("stomp.listener", options.Stomp.Listener, null),
                ("stomp.tls-listener", options.Stomp.TlsListener, options.Amqp.Tls),
                ("stomp.websocket-listener", options.Stomp.WebSocketListener, null),
                ("stomp.websocket-tls-listener", options.Stomp.WebSocketTlsListener, options.Amqp.Tls)),
        },
        new("losses", null, options.Node.Roles != NodeRoles.Controller, static _ => new LossService())
        {
            ActivationTopic = Inventory.LossTopic,
        },
        new("backup", null, options.Backup.Store is not null && options.Node.Roles.HasFlag(NodeRoles.Broker),
            static node => new BackupService(() => node()?.Image?.Credentials
                .Select(static one => new ExportedCredential(one.Key.User, one.Key.Mechanism, one.Value)).ToList()))
        {
            StartsWithNode = true,
        },
    ];

    private static SocketsHttpHandler CreateWebhookHandler(QueueService queues)
    {
        var denied = queues.Context.Options.EventGrid.DeniedNetworks.Select(static text => $"{NetworkOptions.ParseSource(text)}");
        var guard = new AddressGuard().Add(AddressGuard.MetadataRanges, "it may serve the node's cloud credentials")
            .Add(denied, "it is in event-grid.denied-networks");
        return new OutboundHttp { Guard = guard, ConnectTimeout = Webhook.Timeout }.CreateHandler();
    }

    private static bool ServesAmqp(BrokerOptions options) => options.Node.Roles.HasFlag(NodeRoles.Broker)
        && (options.Amqp.Listener ?? options.Amqp.TlsListener ?? options.Azure.AdministrationListener) is not null;

    private static ServiceProtocol ProtocolOf(MqttOptions mqtt)
    {
        var protocol = ProtocolOf(
            mqtt.MaxConnections,
            ("mqtt.listener", mqtt.Listener, null),
            ("mqtt.tls-listener", mqtt.TlsListener, mqtt.Tls),
            ("mqtt.websocket-listener", mqtt.WebSocketListener, null),
            ("mqtt.websocket-tls-listener", mqtt.WebSocketTlsListener, mqtt.Tls));

        // After an outage, many devices wait for their passwords to be hashed. The service itself limits the wait for CONNECT.
        return protocol with { LoginTimeoutMs = 60_000 };
    }

    private static ServiceProtocol ProtocolOf(int maxConnections, params (string Setting, HostPort? Address, TlsOptions? Tls)[] candidates)
    {
        var (ports, settings) = (new List<(HostPort, TlsOptions?)>(), new List<string>());
        foreach (var (setting, address, tls) in candidates)
        {
            if (address is { } configured)
            {
                ports.Add((configured, tls));
                settings.Add(setting);
            }
        }

        return new(ports, maxConnections) { Settings = settings };
    }
}
