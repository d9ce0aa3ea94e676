namespace ActorBroker.Model.Configs;

/// <summary>
/// The settings that Kafka can change at run time and that have no effect here. They are validated and stored, so that
/// tools written for Kafka keep working, and each change produces a warning.
/// </summary>
internal static class InertConfigs
{
    /// <summary>The read-only broker setting that reports whether the topic settings of tiered storage take effect.</summary>
    internal const string RemoteStoreIndicator = "remote.log.storage.system.enable";

    private const string Documentation = "Accepted for compatibility with Kafka. A value that is set at run time has no effect.";
    private const string Package = "org.apache.kafka.common.security.";

    private static readonly ConfigDefinition[] ClusterWide =
    [
        .. Define(ConfigType.Int, 1,
            "background.threads", "num.io.threads", "num.network.threads", "num.recovery.threads.per.data.dir", "num.replica.fetchers",
            "remote.log.manager.copier.thread.pool.size", "remote.log.manager.expiration.thread.pool.size",
            "remote.log.manager.follower.thread.pool.size", "remote.log.reader.threads"),
        .. Define(ConfigType.Int, 0, "log.cleaner.io.buffer.size", "log.cleaner.threads"),
        .. Define(ConfigType.Int, 512 * 1024, "group.coordinator.cached.buffer.max.bytes", "share.coordinator.cached.buffer.max.bytes"),
        .. Define(ConfigType.Long, 1, "remote.list.offsets.request.timeout.ms", "remote.log.index.file.cache.total.size.bytes"),
        .. Define(ConfigType.Boolean, null,
            "group.consumer.assignor.offload.enable", "group.share.assignor.offload.enable", "group.streams.assignor.offload.enable"),
        .. Define(ConfigType.Double, null, "log.cleaner.io.buffer.load.factor"),
        .. Define(ConfigType.Boolean, null, "follower.fetch.last.tiered.offset.enable", "log.preallocate"),
        .. Define(ConfigType.List, null, "config.providers", "metric.reporters"),
    ];

    private static readonly ConfigDefinition[] PerBroker =
    [
        .. Define(ConfigType.List, null,
            "listeners", "sasl.enabled.mechanisms", "sasl.kerberos.principal.to.local.rules", "ssl.cipher.suites", "ssl.enabled.protocols"),
        .. Define(ConfigType.String, null,
            "listener.security.protocol.map", "sasl.kerberos.kinit.cmd", "sasl.kerberos.service.name",
            "sasl.mechanism.inter.broker.protocol", "ssl.endpoint.identification.algorithm", "ssl.keymanager.algorithm", "ssl.protocol",
            "ssl.provider", "ssl.secure.random.implementation", "ssl.trustmanager.algorithm"),
        .. Define(ConfigType.Password, null, "sasl.jaas.config"),
        .. Define(ConfigType.Long, null, "sasl.kerberos.min.time.before.relogin"),
        .. Define(ConfigType.Short, null, "sasl.login.refresh.buffer.seconds", "sasl.login.refresh.min.period.seconds"),
        .. Define(ConfigType.Double, null,
            "sasl.kerberos.ticket.renew.jitter", "sasl.kerberos.ticket.renew.window.factor", "sasl.login.refresh.window.factor",
            "sasl.login.refresh.window.jitter"),
        OneOf("ssl.client.auth", "required", "requested", "none"),
        OneOf("principal.builder.class", Package + "authenticator.DefaultKafkaPrincipalBuilder"),
        OneOf("ssl.engine.factory.class", Package + "ssl.DefaultSslEngineFactory"),
    ];

    /// <summary>Returns the definition of an inert broker setting, with or without a listener prefix, or null.</summary>
    public static ConfigDefinition? Find(string name) => Find(ClusterWide, name) ?? Find(PerBroker, name);

    public static bool IsPerBroker(string name) => Find(PerBroker, name) is not null;

    /// <summary>Returns the warning for setting a broker setting at run time, or null if the change takes effect.</summary>
    public static string? BrokerWarning(string name) =>
        Find(name) is null ? null
        : ListenerConfigs.IsWithoutListener(name) ? $"{name} has no effect at run time. Set listener.name.NAME.{name} instead."
        : $"{name} is stored, but has no effect on ActorBroker. Only the settings that the node starts with apply.";

    /// <summary>Returns the warning for a topic or group setting without effect, or null.</summary>
    public static string? TopicWarning(string name, string? value) =>
        name == TopicConfigNames.RemoteStorageEnable && ConfigDefinition.IsTrue(value ?? "")
            ? $"{name}=true has no effect yet: the brokers have no tiered storage until tiering.store is set. "
                + "All records stay on local disks until retention.ms or retention.bytes removes them."
            : name == TopicConfigNames.Preallocate && ConfigDefinition.IsTrue(value ?? "")
                ? $"{name}=true has no effect on ActorBroker. Segment files grow as records are appended."
            : name == TopicConfigNames.MessageDownconversionEnable && value is not null && !ConfigDefinition.IsTrue(value)
                ? $"{name}=false has no effect on ActorBroker. Records are always converted for consumers that need older formats."
            : name.EndsWith(".assignor.offload.enable", StringComparison.Ordinal) ? $"{name} is stored, but has no effect, as in Kafka 4.4."
            : null;

    /// <summary>Returns the same warning on a node that knows whether it has a store for tiered storage.</summary>
    internal static string? TopicWarning(string name, string? value, bool hasRemoteStore) =>
        hasRemoteStore && name == TopicConfigNames.RemoteStorageEnable ? null : TopicWarning(name, value);

    private static ConfigDefinition? Find(ConfigDefinition[] definitions, string name)
    {
        var hasPrefix = name.StartsWith(ListenerConfigs.Prefix, StringComparison.Ordinal) && ListenerConfigs.ListenerOf(name) is null;
        var found = Array.Find(definitions, one => name == one.Name
            || (hasPrefix && name.AsSpan(ListenerConfigs.Prefix.Length).EndsWith("." + one.Name, StringComparison.Ordinal)));
        return found is null ? null : found with { Name = name };
    }

    private static IEnumerable<ConfigDefinition> Define(ConfigType type, double? min, params string[] names) =>
        names.Select(name => new ConfigDefinition(name, type, null, Documentation) { Min = min });

    private static ConfigDefinition OneOf(string name, params string[] allowed) =>
        new(name, ConfigType.String, null, Documentation) { Allowed = allowed };
}
