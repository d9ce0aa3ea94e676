using ActorBroker.Hocon;

namespace ActorBroker.Configuration;

/// <summary>Translates RabbitMQ's plug-ins and the keys of rabbitmq.conf. An unsupported security key is an error.</summary>
internal sealed class RabbitMqSettings(ImageEnvironment image, SettingsDocument document, List<string> plugins)
{
    private const string Source = "enabled_plugins";

    private static readonly (string Section, string Key, int Port)[] Listeners =
    [
        ("mqtt", "mqtt.listener", 1883), ("web_mqtt", "mqtt.websocket-listener", 15675), ("prometheus", "metrics.listener", 15692),
        ("stomp", "stomp.listener", 61613), ("web_stomp", "stomp.websocket-listener", 15674),
    ];

    private static readonly string[] BuiltIn =
        ["management", "management_agent", "web_dispatch", "amqp1_0", "consistent_hash_exchange", "delayed_message_exchange"];

    private readonly List<string> loopbackUsers = [];
    private readonly List<string> tlsVersions = [];
    private readonly Dictionary<string, string> addresses = [];

    /// <summary>Gets whether anyone can log in as guest, as whom RabbitMQ admits anonymous MQTT clients.</summary>
    public bool HasGuest { get; init; }

    /// <summary>Returns whether a plug-in's feature is always on in the image.</summary>
    public static bool IsBuiltIn(string plugin) => plugin == "rabbitmq_prometheus" || BuiltIn.Any(name => plugin == $"rabbitmq_{name}");

    /// <summary>Returns whether a plug-in opens a port when the node starts.</summary>
    public static bool HasListener(string plugin) => Listeners.Any(one => plugin == $"rabbitmq_{one.Section}");

    public void Apply(ImageProperties settings)
    {
        Set(Source, "amqp.listener", "0.0.0.0:5672");
        Set(Source, "amqp.management-listener", $"{HostOf("management", settings)}:15672");
        foreach (var (section, key, port) in Listeners.Where(one => IsEnabled(one.Section)))
        {
            Set(Source, key, $"{HostOf(section, settings)}:{port}");
        }

        if (IsEnabled("mqtt"))
        {
            Set(Source, "mqtt.require-login", "true");
            Set(Source, "mqtt.rabbitmq-permissions", "true");
            image.Warn("rabbitmq_mqtt", "its messages are records of a Kafka topic, and do not pass amq.topic (docs/reference/image.md).");
        }

        foreach (var plugin in plugins.Where(static name => !IsBuiltIn(name) && !HasListener(name)))
        {
            image.Warn(Source, $"the plug-in {plugin} is not available (docs/reference/amqp.md).");
        }

        foreach (var setting in settings.ToList().Where(one => ReferenceEquals(settings.Find(one.Name), one)))
        {
            Translate(setting, settings);
        }

        document.AddHocon(Source, "amqp.loopback-users", $"[{string.Join(", ", loopbackUsers.Select(HoconPrinter.Quote))}]");
        if (tlsVersions is not [])
        {
            document.AddHocon("ssl_options.versions", "tls.protocols", $"[{string.Join(", ", tlsVersions.Select(HoconPrinter.Quote))}]");
        }
    }

    private static string HostOf(string section, ImageProperties settings) =>
        settings[$"{section}.tcp.ip"] ?? settings[$"{section}.listener.ip"] ?? "0.0.0.0";

    private static string? ListenerOf(string[] name) => name switch
    {
        ["listeners", "tcp", ..] => "amqp.listener",
        ["listeners", "ssl", ..] => "amqp.tls-listener",
        ["management", "tcp" or "listener", "port"] => "amqp.management-listener",
        ["mqtt" or "stomp", "listeners", "ssl", ..] => $"{name[0]}.tls-listener",
        [_, "listeners", "tcp", ..] or [_, "tcp", "port"] or [_, "port"] => Array.Find(Listeners, one => one.Section == name[0]).Key,
        _ => null,
    };

    private (string Key, string Value)? CounterpartOf(Property setting, ImageProperties all) => (setting.Name, setting.Value) switch
    {
        ("heartbeat", var seconds) => ("amqp.heartbeat", $"{seconds}s"),
        ("channel_max", not "0" and var count) => ("amqp.max-channels", count),
        ("connection_max", not "infinity" and var count) => ("amqp.max-connections", count),
        ("frame_max", not "0" and var bytes) => ("amqp.max-frame-size", bytes),
        ("consumer_timeout", var ms) => ("amqp.consumer-timeout", ms),
        ("max_message_size", var bytes) => ("queues.max-message-size", bytes),
        ("log.console.level", ("debug" or "info" or "warning" or "error") and var level) => ("log-level", level),
        ("ssl_options.certfile", var file) => ("tls.keystore.certificate-chain", file),
        ("ssl_options.keyfile", var file) => ("tls.keystore.key", file),
        ("ssl_options.password", var password) => ("tls.keystore.key-password", password),
        ("ssl_options.cacertfile", var file) => ("tls.truststore.location", file),

        // Since Erlang 26, a missing certificate fails by default.
        ("ssl_options.verify", "verify_peer") =>
            ("tls.client-auth", all["ssl_options.fail_if_no_peer_cert"] is "false" ? "requested" : "required"),
        ("stomp.default_vhost", var name) => ("stomp.default-vhost", name),
        ("mqtt.allow_anonymous", "true") when HasGuest && all["loopback_users.guest"] is not "true" => ("mqtt.require-login", "false"),
        _ => null,
    };

    /// <summary>Returns whether a setting describes what the node does anyway, or is read together with another.</summary>
    private static bool IsUnderstood(string[] name, string value) => (name, value) is ([_, "tcp" or "listener", "ip"], _)
        or (["loopback_users", ..], "none" or "false") or (["log", "console"], "true") or (["log", "file"], "false")
        or (["definitions", "import_backend"], "local_filesystem") or (["management", "listener", "ssl"], "false")
        or (["default_permissions", _], ".*") or (["default_user_tags", _], "true") or (["mqtt", "allow_anonymous"], "false")
        or (["auth_backends", ..], "internal" or "rabbit_auth_backend_internal") or (["auth_mechanisms", _], "PLAIN" or "AMQPLAIN")
        or (["ssl_options", "verify"], "verify_none") or (["ssl_options", "fail_if_no_peer_cert"], _);

    private static string? AdviceFor(string[] name, string value) => name switch
    {
        ["auth_backends" or "auth_mechanisms", ..] when value != "ANONYMOUS" =>
            "Use the users of a definitions file, or see docs/operations/authentication.md",
        ["default_permissions", _] or ["default_user_tags", "administrator"] or ["default_users", ..] =>
            "Declare the user in a definitions file",
        ["cluster_formation", "classic_config", "nodes", not "1"]
            or ["cluster_formation", "dns" or "k8s" or "consul" or "etcd" or "aws", ..] =>
            "Nodes form a cluster with cluster.voters (docs/guides/docker.md)",
        ["management", "ssl", "port"] or ["management", "listener", "ssl"] => "For HTTPS, set console.tls",
        ["ssl_options", "crl_check"] when value != "false" => "Set tls.revocation-list",
        ["definitions", "import_backend"] => "Mount the file, and set load_definitions",
        _ => null,
    };

    /// <summary>Returns the alternative to a key that keeps clients out. A new node also refuses TLS keys that it does not know.</summary>
    private static string? RestrictionAdviceFor(string[] name, string value, ImageProperties all) => name switch
    {
        ["ssl_options", "ciphers", ..] => "Set tls.cipher-suites",
        ["ssl_options", "versions", _] when all.ToList().Exists(static one => one.Value is "tlsv1.2" or "tlsv1.3") => null,
        ["ssl_options", "versions", _] => "Use TLS 1.2 or 1.3",
        ["ssl_options", "depth"] when all["ssl_options.verify"] is not "verify_peer" || (int.TryParse(value, out var depth) && depth > 1) =>
            null,
        ["ssl_options", "depth"] => "Trust only authorities whose intermediate certificates you accept",
        ["ssl_options", "crl_check" or "honor_cipher_order" or "honor_ecc_order" or "secure_renegotiate" or "client_renegotiation"
            or "reuse_sessions" or "hibernate_after" or "log_alert" or "log_level" or "bypass_pem_cache" or "dhfile" or "dh"] => null,
        ["ssl_options", ..] or ["trust_store", ..] => "See docs/operations/tls.md",
        ["credential_validator", ..] => "Check passwords before you set them",
        ["management", "disable_basic_auth"] when value is "true" => "Set amqp.management-listener to null",
        ["prometheus", "authentication", "enabled"] when value is "true" => "Keep metrics.listener on a private network",
        ["mqtt", "vhost" or "exchange"] when value is not ("/" or "amq.topic") => "MQTT uses the permissions on amq.topic in /",
        _ => null,
    };

    /// <summary>A plug-in for WebSockets also enables its protocol's own plug-in.</summary>
    private bool IsEnabled(string section) =>
        section is "listeners" or "management" or "prometheus"
        || plugins.Intersect([$"rabbitmq_{section}", $"rabbitmq_web_{section}"]).Any();

    private void Translate(Property setting, ImageProperties all)
    {
        var (name, value) = (setting.Name.Split('.'), setting.Value);
        if (ListenerOf(name) is { } listener && IsEnabled(name[0]))
        {
            Listen(setting, listener, value is "none" || value.Contains(':') ? value : $"{HostOf(name[0], all)}:{value}");
        }
        else if (CounterpartOf(setting, all) is { } counterpart)
        {
            Set(setting.Label, counterpart.Key, counterpart.Value);
        }
        else if (name is ["loopback_users", _, ..] && value is "true")
        {
            loopbackUsers.Add(string.Join('.', name[1..]));
        }
        else if (name is ["ssl_options", "versions", _] && value is "tlsv1.2" or "tlsv1.3")
        {
            tlsVersions.Add($"TLS{value[3..]}");
        }
        else if (IsUnderstood(name, value))
        {
            return;
        }
        else if (AdviceFor(name, value) is { } advice)
        {
            image.Security.Report(UnsupportedSecurity.Of(setting.Label, advice));
        }
        else if (RestrictionAdviceFor(name, value, all) is { } alternative)
        {
            image.Security.Report(UnsupportedSecurity.Of(setting.Label, alternative) with { WasAccepted = true });
        }
        else
        {
            image.Warn(setting.Label, "this has no effect here.");
        }
    }

    private void Listen(Property setting, string key, string address)
    {
        if (!addresses.TryAdd(key, address))
        {
            image.Warn(setting.Label, $"ignored, because {key} has only one address, {addresses[key]}.");
            return;
        }

        // RabbitMQ writes an IPv6 address without brackets.
        var colon = address.LastIndexOf(':');
        address = address.IndexOf(':') < colon && address[0] != '[' ? $"[{address[..colon]}]{address[colon..]}" : address;
        document.AddHocon(setting.Label, key, address is "none" ? "null" : HoconPrinter.Quote(address));
    }

    private void Set(string source, string key, string value) => document.AddHocon(source, key, HoconPrinter.Quote(value));
}
