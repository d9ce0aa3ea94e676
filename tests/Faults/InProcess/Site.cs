using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli;

namespace ActorBroker.Guarantees;

/// <summary>A cluster with every service, whose nodes have separate clocks, and an operator's actions on it.</summary>
internal sealed class Site(TestKafka kafka) : IAsyncDisposable
{
    /// <summary>These only shorten waits and shrink the services' topics.</summary>
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["akka.cluster.gossip-interval"] = "200ms",
        ["akka.cluster.leader-actions-interval"] = "100ms",
        ["auto.create.topics.enable"] = "false",
        ["auto.leader.rebalance.enable"] = "false",
        ["broker.heartbeat.interval.ms"] = "200",
        ["cluster.replication.candidate-timeout"] = "1s",
        ["connect.offset-flush-interval"] = "100ms",
        ["connect.offset-partitions"] = "1",
        ["connect.status-partitions"] = "1",
        ["group.streams.initial.rebalance.delay.ms"] = "0",
        ["log.retention.check.interval.ms"] = "500",
        ["mirroring.sync-interval"] = "200ms",
        ["mqtt.rules"] = "mqtt_session/#=mqtt_session,mqtt_publisher/#=mqtt_publisher,mqtt_retained/#=mqtt_retained",
        ["replica.high.watermark.checkpoint.interval.ms"] = "3600000",
    };

    public TestKafka Kafka => kafka;

    public KafkaAdmin Admin => kafka.Admin;

    /// <summary>Gets what <c>doctor</c> reports about the services.</summary>
    public string Problems => string.Join('\n', kafka.Nodes.SelectMany(node => node.ServiceProblems));

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Gets or sets the node that the clients of other protocols than Kafka's use.</summary>
    public TestNode Entry { get; set; } = kafka.Nodes[0];

    public static async Task<Site> StartAsync(int nodes, Action<TestKafkaOptions>? configure = null) =>
        new(await TestKafka.StartAsync(options => Configure(options, nodes, configure)));

    private static void Configure(TestKafkaOptions options, int nodes, Action<TestKafkaOptions>? configure)
    {
        options.Brokers = nodes;
        options.Http = options.Amqp = options.Mqtt = options.Stomp = options.EventGrid = options.HasMachineClocks = true;
        options.Config("default.replication.factor", $"{nodes}").Config("min.insync.replicas", $"{Math.Min(nodes, 2)}");
        foreach (var (name, value) in Settings)
        {
            options.Config(name, value);
        }

        configure?.Invoke(options);
    }

    public void SkewClock(int node, TimeSpan skew) => kafka.Nodes[node - 1].Clock!.Skew = skew;

    public Task UntilClocksAreCheckedAsync() => Eventually.Holds(() => kafka.Nodes.All(node => node.Gateway.Clock?.IsChecked() != false));

    /// <summary>Creates a topic, unless MQTT has already done so for one of its rules.</summary>
    public async Task CreateTopicAsync(string topic)
    {
        if (await Admin.CreateTopicsAsync([new NewTopic(topic, 1, -1)]) is [{ Error: not Protocol.ErrorCode.TopicAlreadyExists } result])
        {
            result.ThrowIfFailed();
        }
    }

    public async Task<bool> TrySetAsync(ConfigResource resource, string name, string value)
    {
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [resource] = [new(name, ConfigOperation.Set, value)] };
        return (await Admin.AlterConfigsAsync(changes))[0].Succeeded;
    }

    public async Task<long> OffsetOfAsync(string topic, OffsetSpec spec, int partition = 0) =>
        (await Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [new(topic, partition)] = spec }))[0].Offset;

    public async Task<string> ReadAllAsync(string topic, CancellationToken cancellation = default) =>
        string.Join(' ', (await kafka.RecordsAsync(topic, committed: true, cancellation)).Select(record => record.ValueText));

    /// <summary>Makes a node the leader of every partition, and with that of every queue and coordinator.</summary>
    public Task LeadAllAsync(int node) => PlaceAsync(_ => true, [.. kafka.Nodes.Select(one => one.Id).OrderBy(id => id != node)]);

    /// <summary>Waits until topics have these replicas in sync, and the first as their leader.</summary>
    public Task PlaceAsync(Func<string, bool> topics, int[] replicas) => Eventually.Holds(
        async () =>
        {
            var misplaced = (
                from topic in await Admin.ListTopicsAsync(includeInternal: true)
                where topics(topic.Name)
                from partition in topic.Partitions
                where partition.Leader != replicas[0] || !partition.Isr.ToHashSet().SetEquals(replicas)
                    || partition.Replicas.Count != replicas.Length
                select new TopicPartition(topic.Name, partition.Partition)).ToList();
            if (misplaced is not [])
            {
                await Admin.Partitions.ReassignAsync(misplaced.ToDictionary(partition => partition, IReadOnlyList<int>? (_) => replicas));
                await Admin.Partitions.ElectLeadersAsync(misplaced);
                await Task.Delay(Flow.Backoff);
            }

            return misplaced is [];
        },
        $"the replicas are {string.Join(',', replicas)}");

    /// <exception cref="HttpRequestException">The status is not a success.</exception>
    public async Task<JsonNode?> CallAsync(
        string method, string path, object? body, CancellationToken cancellation, Action<HttpRequestMessage>? prepare = null)
    {
        using var request = new HttpRequestMessage(new(method), new Uri(Entry.HttpAddress, path));
        request.Content = body is null ? null : JsonContent.Create(body);
        prepare?.Invoke(request);
        using var response = await Http.SendAsync(request, cancellation);
        var text = await response.Content.ReadAsStringAsync(cancellation);
        return !response.IsSuccessStatusCode ? throw new HttpRequestException($"{method} {path}: {text}", null, response.StatusCode)
            : text == "" ? null
            : JsonNode.Parse(text);
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        using var text = new StringWriter();
        var output = TextWriter.Synchronized(text);
        var context = new CommandContext(() => Stream.Null, output, output, false, false);
        var code = await CommandLine.RunAsync([.. arguments, "--bootstrap-server", kafka.BootstrapServers], context);
        return code == 0 ? $"{text}" : throw new InvalidOperationException($"{string.Join(' ', arguments)} exited with {code}: {text}");
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        kafka.Faults.Clear();
        await kafka.DisposeAsync();
    }
}
