using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;
using Amqp;

namespace ActorBroker.Connectors.Queues.Jms;

[Plugin("io.confluent.connect.ibm.mq.IbmMQSourceConnector")]
internal sealed class IbmMqSourceConnector : JmsSourceConnector<IbmMqSourceOptions>
{
    protected override string ServerSetting => Options.Servers is [] ? "mq.hostname" : "mq.connection.list";

    protected override string TlsPrefix => IbmMqSourceOptions.TlsPrefix;

    protected override IEnumerable<Address> ParseServers()
    {
        if ((Options.Servers is []) == (Options.Host is ""))
        {
            throw new PluginSettingsException("mq.hostname", "Set either mq.hostname or mq.connection.list.");
        }

        if (Options.CipherSuite is not ("" or "*ANY"))
        {
            Context.WarnAboutSetting("mq.ssl.cipher.suite", "mq.ssl.cipher.suite only enables TLS. The server selects the cipher.");
        }

        var scheme = Options is { CipherSuite: "", TrustStore: "", KeyStore: "" } ? "amqp" : "amqps";
        return Options.Servers.DefaultIfEmpty($"{Options.Host}:{Options.Port}").Select(server =>
            ParseServer($"{scheme}://{server}", Options.User, Options.Password)
            ?? throw new PluginSettingsException(ServerSetting, "Expected a host name, or host:port in mq.connection.list."));
    }
}

[FixedSetting("mq.transport.type", "client")]
[FixedSetting("mq.ssl.fips.required", "false")]
[FixedSetting("mq.ssl.peer.name", "", Advice = "Remove it: the certificate must match the host name.")]
[FixedSetting(TlsPrefix + "truststore.type", "PEM", "PKCS12", "JKS")]
[FixedSetting(TlsPrefix + "keystore.type", "PEM", "PKCS12", "JKS")]
[RejectedSettings("Remove it, or use a trust store and a key store in files.", TlsPrefix + "*")]
[IgnoredSettings(IgnoreReasons.Jvm, TlsPrefix + "keymanager.*", TlsPrefix + "trustmanager.*",
    TlsPrefix + "provider", TlsPrefix + "secure.random.*")]
[RejectedSettings("List the queue managers in mq.connection.list.", "mq.ccdt.url")]
[IgnoredSettings("Messages are delivered at least once.", "state.topic.name")]
[IgnoredSettings("The port selects the queue manager and the channel. Set mq.port to the port of an AMQP channel.",
    "mq.channel", "mq.queue.manager")]
internal sealed class IbmMqSourceOptions : JmsSourceOptions, IQueueTlsOptions
{
    public const string TlsPrefix = "mq.tls.";

    [Setting("mq.hostname", "The queue manager's host.", Group = "Connection", Importance = SettingImportance.High)]
    public string Host { get; init; } = "";

    [Setting("mq.port", "The port of an AMQP channel.", Min = 1, Max = ushort.MaxValue, Group = "Connection")]
    public int Port { get; init; } = 5672;

    [Setting("mq.connection.list", "Several host:port entries to try in order, instead of mq.hostname.", Group = "Connection")]
    public IReadOnlyList<string> Servers { get; init; } = [];

    [Setting("mq.username", "The user.", Group = "Connection", Importance = SettingImportance.High)]
    public string User { get; init; } = "";

    [Setting("mq.password", "The user's password.", Secret = true, Group = "Connection", Importance = SettingImportance.High)]
    public string Password { get; init; } = "";

    [Setting("mq.ssl.cipher.suite", "Enables TLS, as setting a store does. The cipher is negotiated.", Group = "TLS")]
    public string CipherSuite { get; init; } = "";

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
