using ActorBroker.Client;

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// The settings of a connector's clients: the runtime's defaults, then the worker's, then the connector's overrides. Only
/// tuning can be overridden, because addresses and credentials would let a connector leave its principal or read files.
/// </summary>
internal sealed class ClientOverrides
{
    private static readonly string[] CommonNames =
    [
        "client.id", "default.api.timeout.ms", "metadata.max.age.ms", "receive.buffer.bytes", "reconnect.backoff.max.ms",
        "reconnect.backoff.ms", "request.timeout.ms", "retry.backoff.max.ms", "retry.backoff.ms", "send.buffer.bytes",
    ];

    private static readonly string[] ProducerNames =
    [
        "acks", "batch.size", "buffer.memory", "compression.gzip.level", "compression.lz4.level", "compression.type",
        "compression.zstd.level", "delivery.timeout.ms", "enable.idempotence", "linger.ms", "max.block.ms",
        "max.in.flight.requests.per.connection", "max.request.size", "partitioner.ignore.keys", "transaction.timeout.ms", .. CommonNames,
    ];

    private static readonly string[] ConsumerNames =
    [
        "allow.auto.create.topics", "auto.offset.reset", "check.crcs", "client.rack", "fetch.max.bytes", "fetch.max.wait.ms",
        "fetch.min.bytes", "group.id", "group.protocol", "group.remote.assignor", "heartbeat.interval.ms", "isolation.level",
        "max.partition.fetch.bytes", "max.poll.interval.ms", "max.poll.records", "partition.assignment.strategy", "session.timeout.ms",
        .. CommonNames,
    ];

    private static readonly Dictionary<string, string> ProducerDefaults = new()
    {
        ["batch.size"] = "65536",
        ["max.block.ms"] = "-1",
        ["delivery.timeout.ms"] = "2147483647",
    };

    private static readonly Dictionary<string, string> ConsumerDefaults = new()
    {
        ["auto.offset.reset"] = "earliest",
        ["heartbeat.interval.ms"] = "1000",
        ["receive.buffer.bytes"] = "-1",
    };

    private readonly ConnectorSettingsReader reader;
    private readonly IReadOnlyDictionary<string, string> worker;
    private readonly Dictionary<string, string> producer;
    private readonly Dictionary<string, string> consumer;
    private readonly Dictionary<string, string> admin;

    public ClientOverrides(
        ConnectorSettingsReader reader, IReadOnlyDictionary<string, string> worker, ClientAccess access, bool isExactlyOnce)
    {
        (this.reader, this.worker) = (reader, worker);
        admin = Read("admin", CommonNames, [], settings => access.CreateAdminOptions(settings).Validate());
        producer = Read("producer", ProducerNames, ProducerDefaults, settings =>
        {
            var options = access.CreateProducerOptions(settings);
            options.Validate();
            options.ValidateProducer();
            if (isExactlyOnce && !options.IsIdempotent)
            {
                throw new ArgumentException("exactly-once sources need idempotence, acks=all and at most five requests in flight");
            }
        });
        consumer = Read("consumer", ConsumerNames, ConsumerDefaults, settings =>
        {
            var options = access.CreateConsumerOptions(settings);
            options.Validate();
            options.ValidateReading();
            MaxPollRecords = new PropertyValues(settings).Number("max.poll.records", MaxPollRecords);
            ClientOptions.AtLeast(1, MaxPollRecords, "max.poll.records");
        });
        consumer["enable.auto.commit"] = "false";
    }

    public int MaxPollRecords { get; private set; } = 500;

    public string? GroupId => consumer.GetValueOrDefault("group.id") is { Length: > 0 } group ? group : null;

    /// <summary>Returns a copy of the producer's settings, with a default client id.</summary>
    public Dictionary<string, string> Producer(string clientId) => Named(producer, clientId);

    public Dictionary<string, string> Consumer(string clientId) => Named(consumer, clientId);

    public Dictionary<string, string> Admin(string clientId) => Named(admin, clientId);

    private static Dictionary<string, string> Named(Dictionary<string, string> settings, string clientId) =>
        new(settings) { ["client.id"] = settings.GetValueOrDefault("client.id", clientId) };

    /// <summary>Returns whether a setting only feeds Confluent's Control Center. Other interceptors may change records.</summary>
    private static bool IsMonitoring(string name, string value) => name.StartsWith("confluent.monitoring.", StringComparison.Ordinal)
        || (name == "interceptor.classes" && value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .All(static type => type.StartsWith("io.confluent.monitoring.", StringComparison.Ordinal)));

    /// <summary>Returns whether a setting decides where a client connects, as whom, or what it writes and commits.</summary>
    private static bool IsReserved(string name, string value) => name switch
    {
        "enable.auto.commit" => !value.Equals("false", StringComparison.OrdinalIgnoreCase),
        "key.serializer" or "value.serializer" or "key.deserializer" or "value.deserializer" =>
            !value.StartsWith("org.apache.kafka.common.serialization.ByteArray", StringComparison.Ordinal),
        "partitioner.class" or "interceptor.classes" or "transactional.id" or "group.instance.id" => true,
        _ => name.Split('.') is ["bootstrap", ..] or ["config", "providers", ..] || SettingNames.IsProtective(name),
    };

    private Dictionary<string, string> Read(
        string client, string[] allowed, Dictionary<string, string> defaults, Action<Dictionary<string, string>> check)
    {
        var prefix = client + ".override.";
        var settings = ConnectorSettingsReader.Under(worker, client + ".").Where(static entry => !IsMonitoring(entry.Key, entry.Value))
            .UnionBy(defaults, static entry => entry.Key).ToDictionary();
        var overrides = reader.Take(prefix);
        foreach (var (name, value) in overrides)
        {
            if (allowed.Contains(name))
            {
                settings[name] = value!.Trim();
            }
            else if (!IsMonitoring(name, value!) && (IsReserved(name, value!.Trim())
                || SettingNames.FindSimilar(name, allowed) is not null))
            {
                reader.Reject(prefix + name, $"{prefix}{name} is not allowed. A connector may override: {string.Join(", ", allowed)}.");
            }
            else if ((name, value) is not (("enable.auto.commit", "false") or ("retries", "2147483647")))
            {
                reader.Ignore(prefix + name, $"It has no effect on the worker's {client}.");
            }
        }

        try
        {
            check(settings);
        }
        catch (ArgumentException error)
        {
            var name = (error as ClientPropertyException)?.Property ?? overrides.Keys.FirstOrDefault("");
            reader.Reject(prefix + name, $"Invalid {client} settings: {error.Message}");
        }

        return settings;
    }
}
