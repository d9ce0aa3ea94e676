using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Reads the variables of Confluent's images for Schema Registry, Connect, REST Proxy and ksqlDB.</summary>
internal sealed class ImageServices(ImageEnvironment image, ImageProperties properties)
{
    public const string RestPrefix = "KAFKA_REST_";

    private static readonly Service[] Services =
    [
        new("SCHEMA_REGISTRY_", "registry", 8081, "KAFKASTORE_BOOTSTRAP_SERVERS"), new("CONNECT_", "connect", 8083, "BOOTSTRAP_SERVERS"),
        new(RestPrefix, "rest", 8082, "BOOTSTRAP_SERVERS"), new("KSQL_", "sql", 8088, "BOOTSTRAP_SERVERS"),
    ];

    private static readonly Dictionary<string, string> Keys = new()
    {
        ["SCHEMA_REGISTRY_KAFKASTORE_TOPIC"] = "registry.topic",
        ["CONNECT_GROUP_ID"] = "connect.group-id",
        ["CONNECT_CONFIG_STORAGE_TOPIC"] = "connect.config-topic",
        ["CONNECT_OFFSET_STORAGE_TOPIC"] = "connect.offset-topic",
        ["CONNECT_STATUS_STORAGE_TOPIC"] = "connect.status-topic",
        ["CONNECT_OFFSET_STORAGE_PARTITIONS"] = "connect.offset-partitions",
        ["CONNECT_STATUS_STORAGE_PARTITIONS"] = "connect.status-partitions",
        ["CONNECT_CONFIG_STORAGE_REPLICATION_FACTOR"] = "connect.replication-factor",
        ["CONNECT_OFFSET_FLUSH_INTERVAL_MS"] = "connect.offset-flush-interval",
        ["CONNECT_OFFSET_FLUSH_TIMEOUT_MS"] = "connect.offset-flush-timeout",
        ["CONNECT_TOPIC_CREATION_ENABLE"] = "connect.topic-creation",
        ["KSQL_KSQL_SERVICE_ID"] = "sql.service-id",
        ["KSQL_KSQL_INTERNAL_TOPIC_REPLICAS"] = "sql.replication-factor",
    };

    /// <summary>Gets whether a service listens beyond loopback, as its own container did.</summary>
    public bool HasOpenedPorts { get; private set; }

    /// <param name="isBroker">Whether the container has any setting of a broker.</param>
    public void Apply(bool isBroker)
    {
        foreach (var service in Services)
        {
            // A variable such as CONNECT_TIMEOUT alone is not about the service.
            string[] signs = [service.Bootstrap, "LISTENERS", "HOST_NAME", "REST_PORT", "REST_ADVERTISED_HOST_NAME", "GROUP_ID"];
            if (!Array.Exists(signs, sign => image.Has(service.Prefix + sign)))
            {
                // REST's variables open no port then, but must not be taken for Kafka's properties.
                (service.Prefix == RestPrefix ? image.Remaining(RestPrefix) : [])
                    .ForEach(variable => Translate(service, variable, image.Take(variable)!));
                continue;
            }

            if (!isBroker && image.Has(service.Prefix + service.Bootstrap))
            {
                image.Fail(service.Prefix + service.Bootstrap, "this service runs inside every broker, and this container would start a "
                    + $"separate, empty one. Move its variables and port {service.Port} to the broker's container, and give that container "
                    + "this one's name as a network alias (docs/guides/docker.md).");
            }

            AddListener(service);
            image.Remaining(service.Prefix).ForEach(variable => Translate(service, variable, image.Take(variable)!));
        }
    }

    private static bool IsForBrokerConnection(string[] name) => name is ["kafkastore" or "client", ..] or ["bootstrap", "servers"]
        or ["sasl", ..] or ["security", "protocol"] or ["ssl", "endpoint", ..] or ["schema", "registry", "url"] or ["ksql", "schema", ..]
        or ["producer" or "consumer" or "admin", "sasl" or "ssl" or "security" or "bootstrap", ..] or ["ksql", "connect", "url"];

    private static bool ProtectsTheApi(string[] name) =>
        name.Any(static part => part is "ssl" or "authentication" or "auth" or "authorizer" or "security" or "extension" or "https")
        || name is ["connector", "client", "config", "override", "policy"];

    private static string? Replacement(string name) => name switch
    {
        "schema.compatibility.level" or "avro.compatibility.level" => "Run actorbroker schemas --alter --compatibility LEVEL once.",
        "plugin.path" => "Java plug-ins cannot be loaded. The built-in connectors need no path; for C# plug-ins, set connect.plugin-path.",
        "access.control.allow.origin" or "access.control.allow.methods" => "Set http.cors.allowed-origins and http.cors.allowed-methods.",
        "exactly.once.source.support" => "Set connect.exactly-once-sources.",
        "ksql.streams.processing.guarantee" => "Set sql.exactly-once.",
        "offset.storage.replication.factor" or "status.storage.replication.factor" => "connect.replication-factor applies to all topics.",
        _ when name.StartsWith("config.providers", StringComparison.Ordinal) => "Set the keys under connect.providers.",
        _ when name.StartsWith("log4j", StringComparison.Ordinal) || name is "debug" => "Set log-level.",
        _ => null,
    };

    private void AddListener(Service service)
    {
        var variable = $"{service.Prefix}LISTENERS";
        var port = image.Take($"{service.Prefix}REST_PORT") ?? $"{service.Port}";
        var address = $"0.0.0.0:{port}";
        if (image.Take(variable) is { } listeners)
        {
            if (listeners.Split("://") is not [var scheme, var given] || !scheme.Equals("http", StringComparison.OrdinalIgnoreCase))
            {
                image.Fail(variable, $"expected one http://HOST:PORT. For HTTPS, set {service.Key}.listener and console.tls instead.");
                return;
            }

            // The name of the former container may not resolve yet.
            var parsed = HostPort.TryParse(given.TrimEnd('/'));
            address = parsed is { Host: not ("localhost" or "127.0.0.1") } open ? $"0.0.0.0:{open.Port}" : given;
        }

        properties.Set(variable, $"{service.Key}.listener", address.TrimEnd('/'));
        HasOpenedPorts = true;
    }

    private void Translate(Service service, string variable, string value)
    {
        var name = ImageEnvironment.PropertyName(variable[service.Prefix.Length..]);
        var parts = name.Split('.');
        if (Keys.TryGetValue(variable, out var key))
        {
            properties.Set(variable, key, value);
        }
        else if (name is "host.name" or "rest.advertised.host.name")
        {
            properties.Append(variable, "console.hosts", [value]);
        }
        else if (IsForBrokerConnection(parts))
        {
            image.Warn(variable, "not needed, because the service runs inside the broker. Remove the variable.");
        }
        else if (service.Key == "connect" && ConnectOptions.IsDefault(name)
            && parts is not ["admin", "listeners", ..] and not [_, "interceptor", ..])
        {
            properties.Append(variable, "connect.defaults", [$"{name}={value}"]);
        }
        else if (ProtectsTheApi(parts) && !(parts is ["connector", ..] && value is "All"))
        {
            image.Security.Report(UnsupportedSecurity.Of(variable,
                "The HTTP APIs authenticate Kafka's users and obey its ACLs, and console.tls enables HTTPS (docs/operations/http.md)"));
        }
        else
        {
            image.Warn(variable, $"this has no effect. {Replacement(name) ?? $"See the keys under {service.Key} in reference.conf."}");
        }
    }

    /// <param name="Key">Its section in our settings.</param>
    /// <param name="Bootstrap">The variable that names its brokers, without the prefix.</param>
    private sealed record Service(string Prefix, string Key, int Port, string Bootstrap);
}
