using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;

namespace ActorBroker.Connectors.Queues.Rabbit;

[FixedSetting("rabbitmq.topology.recovery.enabled", "true")]
[FixedSetting(TlsPrefix + "truststore.type", "PEM", "PKCS12", "JKS")]
[FixedSetting(TlsPrefix + "keystore.type", "PEM", "PKCS12", "JKS")]
[FixedSetting(TlsPrefix + "endpoint.identification.algorithm", "https")]
[RejectedSettings("Remove it, or use a trust store and a key store in files.", TlsPrefix + "*")]
[IgnoredSettings(IgnoreReasons.Jvm, TlsPrefix + "keymanager.*", TlsPrefix + "trustmanager.*",
    TlsPrefix + "provider", TlsPrefix + "secure.random.*")]
[FixedSetting(TlsPrefix + "protocol", "TLS", "TLSv1.2", "TLSv1.3")]
[FixedSetting("rabbitmq.ssl", "false", Advice = "Set rabbitmq.security.protocol=SSL.")]
[IgnoredSettings("The task does not poll.", "backoff.time.ms")]
internal sealed class RabbitSourceOptions : QueueOptions, IQueueTlsOptions
{
    public const string TlsPrefix = "rabbitmq.https.ssl.";

    [Setting("rabbitmq.queue", "The queues to read.")]
    public required IReadOnlyList<string> Queues { get; init; }

    [Setting("rabbitmq.host", "The server.", Group = "Connection", Importance = SettingImportance.High)]
    public string Host { get; init; } = "localhost";

    [Setting("rabbitmq.port", "The AMQP 0-9-1 port.", Min = 1, Max = ushort.MaxValue, Group = "Connection")]
    public int Port { get; init; } = 5672;

    [Setting("rabbitmq.username", "The user.", Group = "Connection", Importance = SettingImportance.High)]
    public string User { get; init; } = "guest";

    [Setting("rabbitmq.password", "The user's password.", Secret = true, Group = "Connection", Importance = SettingImportance.High)]
    public string Password { get; init; } = "guest";

    [Setting("rabbitmq.virtual.host", "The virtual host.", Group = "Connection")]
    public string VirtualHost { get; init; } = "/";

    [Setting("rabbitmq.stream.start", "Where to start a stream that has no stored offset.", OneOf = ["first", "next"])]
    public string StreamStart { get; init; } = "first";

    [Setting("rabbitmq.prefetch.count", "The maximum number of unacknowledged messages, or 0 for no limit.", Min = 0,
        Max = ushort.MaxValue)]
    public int Prefetch { get; init; } = 500;

    [Setting("rabbitmq.prefetch.global", "Whether the limit covers all of a task's queues together.")]
    public bool IsPrefetchGlobal { get; init; }

    [Setting("rabbitmq.automatic.recovery.enabled", "Whether to reconnect without failing the task.", Group = "Connection")]
    public bool Reconnects { get; init; } = true;

    [Setting("rabbitmq.network.recovery.interval.ms", "The delay before reconnecting.", Min = 1, Group = "Connection")]
    public TimeSpan ReconnectDelay { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("rabbitmq.connection.timeout.ms", "The timeout for connecting.", Min = 1, Max = int.MaxValue, Group = "Connection")]
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromMinutes(1);

    [Setting("rabbitmq.handshake.timeout.ms", "The timeout for the AMQP handshake.", Min = 1, Group = "Connection")]
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("rabbitmq.shutdown.timeout.ms", "The timeout for closing the connection.", Min = 1, Group = "Connection")]
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("rabbitmq.requested.heartbeat.seconds", "The heartbeat timeout.", Min = 0, Max = ushort.MaxValue, Group = "Connection")]
    public int HeartbeatSeconds { get; init; } = 60;

    [Setting("rabbitmq.requested.channel.max", "The channel limit to request.", Min = 0, Max = ushort.MaxValue, Group = "Connection")]
    public int MaxChannels { get; init; } = 2047;

    [Setting("rabbitmq.requested.frame.max", "The frame size to request, or 0 for the server's.", Min = 0, Group = "Connection")]
    public int MaxFrameBytes { get; init; }

    [Setting("rabbitmq.security.protocol", "SSL enables TLS.", OneOf = ["PLAINTEXT", "SSL"], Group = "TLS")]
    public string SecurityProtocol { get; init; } = "PLAINTEXT";

    [Setting(TlsPrefix + "truststore.location", "A PEM or PKCS#12 file of trusted certificates.", Group = "TLS")]
    public string TrustStore { get; init; } = "";

    [Setting(TlsPrefix + "truststore.password", "The trust store's password.", Secret = true, Group = "TLS")]
    public string TrustStorePassword { get; init; } = "";

    [Setting(TlsPrefix + "keystore.location", "A PEM or PKCS#12 file with the client's certificate and key.", Group = "TLS")]
    public string KeyStore { get; init; } = "";

    [Setting(TlsPrefix + "keystore.password", "The key store's password.", Secret = true, Group = "TLS")]
    public string KeyStorePassword { get; init; } = "";

    [Setting(TlsPrefix + "key.password", "The password of a key in a PEM file.", Secret = true, Group = "TLS")]
    public string KeyPassword { get; init; } = "";
}
