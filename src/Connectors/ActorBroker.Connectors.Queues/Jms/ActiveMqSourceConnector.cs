using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;
using Amqp;

namespace ActorBroker.Connectors.Queues.Jms;

[Plugin("io.confluent.connect.activemq.ActiveMQSourceConnector")]
internal sealed partial class ActiveMqSourceConnector : JmsSourceConnector<ActiveMqSourceOptions>
{
    protected override string ServerSetting => "activemq.url";

    protected override string TlsPrefix => ActiveMqSourceOptions.TlsPrefix;

    protected override IEnumerable<Address> ParseServers() =>
        from url in Failover().Replace(Options.Url, "$1").Split(',', StringSplitOptions.TrimEntries)
        select ParseServer(url, Options.User, Options.Password) ?? throw new PluginSettingsException(
            ServerSetting, "Expected amqp://host:port, amqps://host:port or failover:(url,url), without credentials or parameters.");

    [GeneratedRegex(@"^failover:(?://)?\(?([^()?]+)\)?(?:\?randomize=false)?$")]
    private static partial Regex Failover();
}

internal sealed class ActiveMqSourceOptions : JmsSourceOptions, IQueueTlsOptions
{
    public const string TlsPrefix = "activemq.ssl.";

    [Setting("activemq.url", "The broker's AMQP listener, such as amqp://host:5672, or failover:(url,url).", Group = "Connection")]
    public required string Url { get; init; }

    [Setting("activemq.username", "The user.", Group = "Connection", Importance = SettingImportance.High)]
    public string User { get; init; } = "";

    [Setting("activemq.password", "The user's password.", Secret = true, Group = "Connection", Importance = SettingImportance.High)]
    public string Password { get; init; } = "";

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
