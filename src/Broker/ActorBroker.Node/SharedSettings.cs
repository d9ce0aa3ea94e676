using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;

namespace ActorBroker.Node;

/// <summary>Selects the settings with which a client's result would depend on the node that serves it, unless the nodes agree.</summary>
internal static class SharedSettings
{
    /// <summary>The place of a dynamic setting that overrides the files of all nodes.</summary>
    public const string ForAllBrokers = "for all brokers";

    private const string Root = "actorbroker.";

    /// <summary>The prefixes of the keys. Addresses, paths and the limits that follow a machine's size may differ.</summary>
    private static readonly string[] Prefixes =
    [
        "topics.", "groups.", "producers.", "transactions.", "share-groups.", "authorizer.", "delegation-tokens.", "quotas.window",
        "sasl.enabled-mechanisms", "sasl.session-max", "sasl.oauthbearer.", "sasl.kerberos.principal-to-local-rules", "tls.client-auth",
        "tls.principal-mapping-rules", "audit.topic", "balancing.", "limits.request-max-bytes", "limits.connections-max-idle",
        "storage.cleaner.enabled", "cluster.tls.mode", "cluster.broker-session-timeout", "cluster.auto-leader-rebalance",
        "cluster.membership.", "cluster.health.", "cluster.replication.lag-time-max", "cluster.replication.replica-selector",
        "registry.topic", "registry.protect-topic", "connect.group-id", "connect.config-topic", "connect.offset-topic",
        "connect.status-topic", "connect.exactly-once-sources", "sql.service-id", "queues.topic", "queues.replication-factor",
        "queues.max-message-size", "amqp.require-login", "amqp.consumer-timeout", "mqtt.topic", "mqtt.rules", "mqtt.permissions",
        "mqtt.require-login", "mqtt.session-topic", "mqtt.retained-topic", "console.masking", "backup.store", "backup.interval",
        "backup.retention", "akka.cluster.failure-detector.",
    ];

    /// <summary>Returns the shared settings that differ from the built-in defaults. Secrets are not compared.</summary>
    public static List<SharedSetting> Of(IEnumerable<EffectiveSetting> settings) =>
    [
        .. from setting in settings
           where setting is { Value: not null, Place: not ForAllBrokers }
           let meaning = setting.Meaning ?? setting.Value
           where meaning != (setting.DefaultMeaning ?? setting.Default ?? (setting.IsSetByUser() ? null : meaning))
           let name = setting.Name.StartsWith(Root, StringComparison.Ordinal) ? setting.Name[Root.Length..] : setting.Name
           where Array.Exists(Prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal))
           select new SharedSetting(
               name, setting.KafkaName, setting.Value!, meaning, setting.IsSetByUser() ? setting.Place : null, setting.Default),
    ];

    /// <summary>Returns a number that is the same on nodes whose shared settings agree.</summary>
    public static uint DigestOf(IEnumerable<SharedSetting> settings) => BinaryPrimitives.ReadUInt32LittleEndian(
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(settings.Select(static setting => $"{setting.Name}={setting.Meaning}\n")))));
}
