namespace ActorBroker.Configuration;

/// <summary>Classifies the properties that set nothing here. Most get a warning; one that security depends on stops the start.</summary>
internal static class UnusedProperties
{
    public const string NoEffect = "this Kafka property has no effect here.";

    private const string Package = "org.apache.kafka.common.security.";
    private const string DeadLetterManager = "group.share.dlq.manager.class.name";
    private const string BuiltInDeadLetterManager = "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager";
    private const string UseSystemTls = "TLS uses the operating system's library; see ssl.enabled.protocols and ssl.cipher.suites";

    private static readonly string[] SecurityPrefixes =
    [
        "ssl.", "tls.", "sasl.", "security.", "authorizer.", "principal.", "super.user", "allow.everyone.", "listener.security.",
        "cluster.tls.", "cluster.cookie",
    ];

    private static readonly PlugIn[] PlugIns =
    [
        new("principal.builder.class", "use ssl.principal.mapping.rules or sasl.kerberos.principal.to.local.rules",
            "authenticator.DefaultKafkaPrincipalBuilder"),
        new("sasl.server.callback.handler.class", "use SCRAM users, the PLAIN users of sasl.jaas.config, or a JWKS endpoint",
            "oauthbearer.OAuthBearerValidatorCallbackHandler", "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
            "plain.internals.PlainServerCallbackHandler", "scram.internals.ScramServerCallbackHandler",
            "authenticator.SaslServerCallbackHandler", "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"),
        new("sasl.oauthbearer.jwt.validator.class", "use sasl.oauthbearer.expected.audience and sasl.oauthbearer.expected.issuer",
            "oauthbearer.DefaultJwtValidator", "oauthbearer.BrokerJwtValidator"),
        new("ssl.engine.factory.class", UseSystemTls, "ssl.DefaultSslEngineFactory"),
        new("ssl.provider", UseSystemTls),
        new("security.providers", UseSystemTls),
        new("create.topic.policy.class.name", "restrict topic creation with ACLs"),
        new("alter.config.policy.class.name", "restrict configuration changes with ACLs"),
    ];

    /// <summary>Returns whether the name, with or without a listener prefix, is in the area of security.</summary>
    public static bool IsSecurity(string name) => Suffixes(name).Any(static suffix =>
        Array.Exists(SecurityPrefixes, prefix => suffix.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)));

    /// <summary>Returns null unless the property restricts clients in a way that a node cannot.</summary>
    public static UnsupportedSecurity? FindUnsupported(Property property)
    {
        var (name, value) = (property.Name, property.Value);
        if (FindPlugIn(name) is { } plugIn && value.Length > 0 && !Array.Exists(plugIn.BuiltIn, type => value == Package + type))
        {
            return new(property.Label, $"the Java plug-in {value} cannot be loaded", $"Remove it; {plugIn.Advice}");
        }

        if (Suffixes(name).Contains("sasl.jaas.config") && value.Contains("unsecuredValidator", StringComparison.Ordinal))
        {
            return new(
                property.Label, "the unsecuredValidator options are not supported", "Remove them, and use the sasl.oauthbearer properties");
        }

        return Suffixes(name).Contains("ssl.trustmanager.algorithm") && !IsStandardTrustManager(value)
            ? new(property.Label, $"the trust manager {value} cannot be loaded", "Remove it; the trust store decides on certificates")
            {
                WasAccepted = true,
            }
            : null;
    }

    /// <summary>Returns why the property is invalid, or null if it can be ignored.</summary>
    public static string? Error(Property property)
    {
        var (name, value) = (property.Name, property.Value);
        if (name == DeadLetterManager && value != BuiltInDeadLetterManager)
        {
            return $"only {BuiltInDeadLetterManager} is supported. Remove the property; "
                + "a group writes dead letters only if it has errors.deadletterqueue.topic.name.";
        }

        if (name.TrimEnd('{') == SettingKey.Root)
        {
            return "this is HOCON, not a property. Pass the file with --config.";
        }

        if (FindPlugIn(name) is not null || IsKnown(name))
        {
            return null;
        }

        var plain = Normalize(name);
        var nearest = KafkaProperties.Nearest(plain);
        return IsSecurity(plain) || (nearest is not null && Math.Abs(nearest.Length - plain.Length) <= 2 && IsSecurity(nearest))
            ? "unknown security setting; " + (nearest is null ? "correct its name or remove it." : $"did you mean {nearest}?")
            : null;
    }

    /// <summary>Returns the warning for a property without an <see cref="Error"/>, or null if it names built-in behaviour.</summary>
    public static string? Warning(string name) =>
        FindPlugIn(name) is not null || name == DeadLetterManager ? null
        : Replacement(name) is { } replacement ? $"Kafka has removed this property, and it is ignored. Use {replacement}."
        : TieringCounterpart(name) is { } counterpart ? $"{NoEffect} Use {counterpart}."
        : IsKnown(name) ? NoEffect
        : name.StartsWith("akka.", StringComparison.Ordinal)
            ? "ignored among Kafka's properties. Set it in a --config file, with --set, or in an ACTORBROKER__AKKA__ variable."
        : KafkaProperties.Nearest(Normalize(name)) is { } nearest ? $"unknown property, ignored; did you mean {nearest}?"
        : "unknown property, ignored.";

    /// <summary>Returns what replaces a property of an older Kafka, or null for any other name.</summary>
    public static string? Replacement(string name) => name switch
    {
        "port" or "host.name" => "listeners=PLAINTEXT://host:port",
        "advertised.port" or "advertised.host.name" => "advertised.listeners=PLAINTEXT://host:port",
        "zookeeper.connect" => "controller.quorum.voters=id@host:port,... to form a cluster; without voters, the broker runs standalone",
        "broker.id.generation.enable" or "reserved.broker.max.id" => "a different node.id on each node",
        "delegation.token.master.key" => "delegation.token.secret.key",
        "quota.producer.default" or "quota.consumer.default" => "the command actorbroker quotas",
        "inter.broker.protocol.version" => "the command actorbroker features",
        "replica.lag.max.messages" => "replica.lag.time.max.ms",
        "offsets.commit.required.acks" => "min.insync.replicas",
        _ => null,
    };

    private static string? TieringCounterpart(string name) => name switch
    {
        "remote.log.storage.system.enable" or "remote.log.storage.manager.class.name" => "tiering.store",
        "remote.log.manager.task.interval.ms" or "remote.log.manager.task.retry.backoff.max.ms" => "tiering.task-interval",
        "remote.log.manager.copier.thread.pool.size" or "remote.log.manager.thread.pool.size" => "tiering.max-concurrent-copies",
        "remote.log.reader.threads" => "tiering.max-concurrent-reads",
        "remote.log.index.file.cache.total.size.bytes" => "tiering.cache-size",
        _ when name.StartsWith("rsm.config.", StringComparison.Ordinal) => "tiering.store and the settings under tiering.s3",
        _ => null,
    };

    /// <summary>Java's own algorithms, under any vendor's name, check a certificate against the trust store as we do.</summary>
    private static bool IsStandardTrustManager(string algorithm) =>
        algorithm.ToUpperInvariant() is "" or "PKIX" or "SUNPKIX" or "IBMPKIX" or "X509" or "X.509" or "SUNX509" or "IBMX509";

    private static bool IsKnown(string name) =>
        Suffixes(name).Any(static suffix => !ListenerKeys.IsKafkas(suffix) && KafkaProperties.IsKafkas(suffix));

    private static PlugIn? FindPlugIn(string name) => Array.Find(PlugIns, plugIn => Suffixes(name).Contains(plugIn.Name));

    /// <summary>Undoes the spelling of container images: <c>KAFKA_SUPER_USERS</c>.</summary>
    private static string Normalize(string name) =>
        (name.StartsWith("KAFKA_", StringComparison.Ordinal) ? name["KAFKA_".Length..] : name).ToLowerInvariant().Replace('_', '.');

    /// <summary>Returns the name, or each part that may follow its listener and mechanism: a listener's name can contain dots.</summary>
    private static IEnumerable<string> Suffixes(string name)
    {
        const int MaxParts = 16;
        var parts = name.Split('.', MaxParts);
        return ListenerKeys.IsKafkas(name) ? parts.Select((_, i) => string.Join('.', parts[i..])).Skip(3) : [name];
    }

    /// <param name="BuiltIn">Kafka's classes whose behaviour is implemented here, without their common package.</param>
    private sealed record PlugIn(string Name, string Advice, params string[] BuiltIn);
}
