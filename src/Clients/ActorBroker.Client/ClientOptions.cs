using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Client;

/// <summary>What every client needs to know. Names and defaults follow Kafka's client settings; times are milliseconds, sizes bytes.</summary>
public class ClientOptions
{
    /// <summary>Typed options; <see cref="FromProperties"/> takes names.</summary>
    public ClientOptions()
    {
    }

    [SetsRequiredMembers]
    private protected ClientOptions(PropertyValues values)
    {
        BootstrapServers = values.Text("bootstrap.servers") ?? throw values.Wrong("bootstrap.servers", "is missing.");
        Security = SecurityProperties.Bind(values);
        ClientId = values.Text("client.id") ?? ClientId;
        RequestTimeoutMs = values.Number("request.timeout.ms", RequestTimeoutMs);
        ApiTimeoutMs = values.Number("default.api.timeout.ms", ApiTimeoutMs);
        BootstrapTimeoutMs = values.Number("bootstrap.timeout.ms", BootstrapTimeoutMs);
        ConnectTimeoutMs = values.Number("socket.connection.setup.timeout.ms", ConnectTimeoutMs);
        ReconnectBackoffMs = values.Number("reconnect.backoff.ms", ReconnectBackoffMs);
        ReconnectBackoffMaxMs = Math.Max(ReconnectBackoffMs, values.Number("reconnect.backoff.max.ms", ReconnectBackoffMaxMs));
        RetryBackoffMs = values.Number("retry.backoff.ms", RetryBackoffMs);
        RetryBackoffMaxMs = Math.Max(RetryBackoffMs, values.Number("retry.backoff.max.ms", RetryBackoffMaxMs));
        MetadataMaxAgeMs = values.Number("metadata.max.age.ms", MetadataMaxAgeMs);
        MetadataMaxIdleMs = values.Number("metadata.max.idle.ms", MetadataMaxIdleMs);
        SendBufferBytes = values.Number("send.buffer.bytes", SendBufferBytes);
        ReceiveBufferBytes = values.Number("receive.buffer.bytes", ReceiveBufferBytes);
        PushMetrics = values.Flag("enable.metrics.push", PushMetrics);
        EnableBusyPolling = values.Flag("enable.busy.polling", EnableBusyPolling);
    }

    /// <summary>Some nodes of the cluster, <c>host:port</c> separated by commas; the others are found through them.</summary>
    public required string BootstrapServers { get; init; }

    /// <summary>How connections are encrypted and who logs in on them; null for plain text and nobody.</summary>
    public ClientSecurity? Security { get; init; }

    /// <summary>A name for logs and quotas of the broker.</summary>
    public string ClientId { get; init; } = "actorbroker-client";

    /// <summary>Opens connections, given a host and a port, in place of sockets: to a node of the same process, or by a way around. Null for sockets.</summary>
    public Func<string, int, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>Chooses where one thing is as good as another: nodes, partitions, how long pauses are. Used by several threads at once.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <summary>Makes the log, under the name of <see cref="ClientTelemetry.Name"/>, to which the client says what happens to it; null for none.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>How long one request may wait for its response. The connection is closed when it does not come.</summary>
    public int RequestTimeoutMs { get; init; } = 30_000;

    /// <summary>How long an operation may take with all its retries.</summary>
    public int ApiTimeoutMs { get; init; } = 60_000;

    /// <summary>How long the first connection to any node may take, with all tries; each address is tried at least once. Later, when the cluster is out of
    /// reach for a while, operations wait for it as long as <see cref="ApiTimeoutMs"/> allows.</summary>
    public int BootstrapTimeoutMs { get; init; } = 60_000;

    /// <summary>How long to wait for a TCP connection.</summary>
    public int ConnectTimeoutMs { get; init; } = 10_000;

    /// <summary>First pause before a lost node is tried again; doubles with every failure.</summary>
    public int ReconnectBackoffMs { get; init; } = 50;

    /// <summary>The longest pause before a lost node is tried again.</summary>
    public int ReconnectBackoffMaxMs { get; init; } = 1_000;

    /// <summary>First pause before a failed request is tried again; doubles with every failure.</summary>
    public int RetryBackoffMs { get; init; } = 100;

    /// <summary>The longest pause before a failed request is tried again.</summary>
    public int RetryBackoffMaxMs { get; init; } = 1_000;

    /// <summary>After this time the list of nodes and partitions is loaded again even without an error; -1 for never.</summary>
    public int MetadataMaxAgeMs { get; init; } = 300_000;

    /// <summary>The time after which an unused topic leaves the metadata; -1 for never. Subscribed and assigned topics stay.</summary>
    public int MetadataMaxIdleMs { get; init; } = 300_000;

    /// <summary>The largest response that is accepted.</summary>
    public int ReceiveMaxBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>Kernel buffer for sending; -1 for the system's choice.</summary>
    public int SendBufferBytes { get; init; } = 131_072;

    /// <summary>Kernel buffer for receiving; -1 for the system's choice.</summary>
    public int ReceiveBufferBytes { get; init; } = 65_536;

    /// <summary>Whether a producer or consumer tells the cluster about itself when an operator asks for clients' metrics (KIP-714, <c>enable.metrics.push</c>).</summary>
    public bool PushMetrics { get; init; } = true;

    /// <summary>
    /// Gets whether plaintext connections trade CPU time for latency (<c>enable.busy.polling</c>, default false). If true,
    /// dedicated threads poll the sockets on Linux until the process exits, and a thread that produces may spin and block
    /// for about a millisecond to receive the response itself.
    /// </summary>
    public bool EnableBusyPolling { get; init; }

    /// <summary>Takes settings under the names of Kafka's clients for Java, or of librdkafka (<see cref="ClientPropertyNames"/>). One set may serve all clients: what is for others is passed over.</summary>
    /// <param name="loggers">For <see cref="LoggerFactory"/>, which has no name.</param>
    /// <exception cref="ClientPropertyException">A name is unknown, or a value cannot be used.</exception>
    public static ClientOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? loggers = null) => new(new PropertyValues(properties)) { LoggerFactory = loggers };

    internal ILogger Log => field ??= LoggerFactory?.CreateLogger(ClientTelemetry.Name) ?? (ILogger)NullLogger.Instance;

    internal IReadOnlyList<BrokerAddress> Bootstrap
    {
        get
        {
            var addresses = new List<BrokerAddress>();
            foreach (var text in BootstrapServers.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            {
                addresses.Add(BrokerAddress.Parse(text, -1 - addresses.Count));
            }

            return addresses;
        }
    }

    internal void Validate()
    {
        if (Bootstrap.Count == 0)
        {
            throw new ArgumentException("BootstrapServers names no node");
        }

        AtLeast(1, RequestTimeoutMs, nameof(RequestTimeoutMs));
        AtLeast(1, ApiTimeoutMs, nameof(ApiTimeoutMs));
        AtLeast(0, BootstrapTimeoutMs, nameof(BootstrapTimeoutMs));
        AtLeast(1, ConnectTimeoutMs, nameof(ConnectTimeoutMs));
        AtLeast(0, RetryBackoffMs, nameof(RetryBackoffMs));
        AtLeast(0, ReconnectBackoffMs, nameof(ReconnectBackoffMs));
        AtLeast(1024, ReceiveMaxBytes, nameof(ReceiveMaxBytes));
    }

    internal static void AtLeast(long least, long value, string name)
    {
        if (value < least)
        {
            throw new ArgumentException($"{name} is {value.ToString(CultureInfo.InvariantCulture)} but must be at least {least}");
        }
    }

    /// <summary>The pause before attempt number <paramref name="attempt"/> (from 1), with a fifth of it at random so that clients spread out.</summary>
    internal TimeSpan RetryPause(int attempt) => Pause(RetryBackoffMs, RetryBackoffMaxMs, attempt);

    internal TimeSpan ReconnectPause(int attempt) => Pause(ReconnectBackoffMs, ReconnectBackoffMaxMs, attempt);

    private TimeSpan Pause(int firstMs, int maxMs, int attempt)
    {
        var exact = Math.Min(maxMs < 0 ? firstMs : maxMs, firstMs * Math.Pow(2, Math.Min(attempt - 1, 20)));
        return TimeSpan.FromMilliseconds(Math.Min(int.MaxValue, exact * (0.8 + (0.4 * Random.NextDouble()))));
    }
}
