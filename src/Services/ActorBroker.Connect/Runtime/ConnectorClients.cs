using System.Globalization;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Connect.Offsets;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Runtime;

/// <summary>Creates the clients and topics of a connector, as its principal.</summary>
internal sealed class ConnectorClients : IDisposable
{
    private const long TransactionTimeoutMs = 60_000;

    private readonly TaskRuntime runtime;
    private readonly ConnectorSetup setup;

    public ConnectorClients(TaskRuntime runtime, ConnectorSetup setup)
    {
        (this.runtime, this.setup) = (runtime, setup);
        Spec = new ConnectorSpec(runtime, setup.Context);
        Admin = new KafkaAdmin(setup.Access.CreateAdminOptions(Spec.Clients.Admin($"connector-adminclient-{Spec.Name}")));

        // Standalone workers can share a group while they run tasks of the same name.
        var worker = runtime.OffsetFile is { } file
            ? $"standalone-{Murmur2.PartitionOf(Encoding.UTF8.GetBytes(Environment.MachineName + Path.GetFullPath(file)), int.MaxValue):x}"
            : runtime.Options.GroupId;
        Members = new SinkMembers(Admin, Spec.SinkGroup, $"{worker}-{Spec.Name}-");
    }

    public ConnectorSpec Spec { get; }

    public KafkaAdmin Admin { get; }

    public SinkMembers Members { get; }

    public TimeSpan CommitInterval =>
        Spec.IsExactlyOnce && Spec.Source is { Boundary: TransactionBoundary.Interval, BoundaryInterval: { } own }
            ? own
            : TimeSpan.FromMilliseconds(runtime.Options.OffsetFlushIntervalMs);

    /// <summary>Opens an offsets topic with the connection settings of the given clients. Their tuning could lose offsets.</summary>
    public static TopicOffsetStore OpenOffsetsTopic(
        ClientAccess access, string topic, Dictionary<string, string> consumer, Dictionary<string, string> producer, TimeProvider time)
    {
        var reading = Connection(consumer);
        reading["isolation.level"] = "read_committed";
        reading["auto.offset.reset"] = "earliest";
        reading["receive.buffer.bytes"] = "-1";
        reading["fetch.max.wait.ms"] = "100";
        return new(topic, access.CreateConsumerOptions(reading), access.CreateProducerOptions(Connection(producer)), time);

        static Dictionary<string, string> Connection(Dictionary<string, string> settings) =>
            new(settings.Where(static one => !ClientPropertyNames.Records.Contains(one.Key))) { ["allow.auto.create.topics"] = "false" };
    }

    public ProducerOptions CreateSourceOptions(int task)
    {
        var settings = Spec.Clients.Producer($"connector-producer-{Spec.Name}-{task}");
        if (Spec.IsExactlyOnce)
        {
            var openMs = Spec.Source.Boundary == TransactionBoundary.Interval ? (long)CommitInterval.TotalMilliseconds : 0;
            settings["transactional.id"] = runtime.TransactionalIdOf(Spec.Name, task);
            settings.TryAdd("transaction.timeout.ms", (openMs + TransactionTimeoutMs).ToString(CultureInfo.InvariantCulture));
        }

        return setup.Access.CreateProducerOptions(settings, !Spec.IsExactlyOnce && Spec.Common.Tolerance == ErrorTolerance.All);
    }

    /// <summary>Creates a consumer with which a source reads the committed records of its own topics.</summary>
    public KafkaConsumer CreateOutputConsumer()
    {
        var settings = new Dictionary<string, string>(
            Spec.Clients.Consumer($"connector-replay-{Spec.Name}").Where(static one => !ClientPropertyNames.Records.Contains(one.Key)))
        {
            ["isolation.level"] = "read_committed",
            ["auto.offset.reset"] = "earliest",
            ["fetch.max.wait.ms"] = "100",
        };
        return new(setup.Access.CreateConsumerOptions(settings));
    }

    /// <summary>Creates a producer without the connector's tuning, which could lose or reorder a journal's entries.</summary>
    public KafkaProducer CreateJournalProducer() => new(setup.Access.CreateProducerOptions(
        new(Spec.Clients.Producer($"connector-journal-{Spec.Name}").Where(static one => !ClientPropertyNames.Records.Contains(one.Key)))
        {
            ["compression.type"] = "gzip",
            ["max.request.size"] = $"{TopicJournal.MaxEntryBytes}",
        }));

    public KafkaProducer CreateDeadLetterProducer(int task) =>
        new(setup.Access.CreateProducerOptions(Spec.Clients.Producer($"connector-dlq-producer-{Spec.Name}-{task}")));

    public ConsumerOptions CreateSinkOptions(int task, bool readsCommitted, Action<LogBreak> onBreak)
    {
        var settings = Spec.Clients.Consumer($"connector-consumer-{Spec.Name}-{task}");
        settings["group.id"] = Spec.SinkGroup;
        settings.TryAdd("isolation.level", readsCommitted ? "read_committed" : "read_uncommitted");

        // The consumer protocol does not let a static member replace a dead one before its session expires.
        var isClassic = !"consumer".Equals(settings.GetValueOrDefault("group.protocol"), StringComparison.OrdinalIgnoreCase);
        settings["group.instance.id"] = isClassic ? Members.InstanceIdOf(task) : "";
        return setup.Access.CreateConsumerOptions(settings, () => runtime.Memory.ClientBytes, onBreak);
    }

    /// <summary>Opens a source's offsets, without loading them.</summary>
    /// <param name="createsTopic">Whether a missing <c>offsets.storage.topic</c> is created, rather than treated as empty.</param>
    public async Task<SourceOffsetTable> OpenOffsetsAsync(bool createsTopic, CancellationToken cancellation)
    {
        var options = runtime.Options;
        if (Spec.OwnOffsetsTopic is not { } topic || (!createsTopic && !await ExistsAsync(topic, cancellation)))
        {
            return new SourceOffsetTable(Spec.Name, options.OffsetTopic, runtime.SharedOffsets, null);
        }

        var wanted = new NewTopic(topic, options.OffsetPartitions, await LimitReplicasAsync(options.ReplicationFactor, cancellation))
        {
            Configs = new Dictionary<string, string?> { ["cleanup.policy"] = "compact" },
        };
        if (createsTopic && !await TryCreateAsync(wanted, cancellation))
        {
            await CheckCompactedAsync(topic, cancellation);
        }

        var clientId = $"connector-offsets-{Spec.Name}";
        var own = OpenOffsetsTopic(setup.Access, topic, Spec.Clients.Consumer(clientId), Spec.Clients.Producer(clientId), runtime.Time);
        return new SourceOffsetTable(Spec.Name, topic, runtime.SharedOffsets, own);
    }

    public async Task<short> LimitReplicasAsync(short replicas, CancellationToken cancellation) =>
        (short)Math.Min(replicas, (await Admin.DescribeClusterAsync(cancellation)).Brokers.Count);

    /// <summary>Creates a topic, or returns false if it exists. An existing topic needs no Create permission.</summary>
    public async Task<bool> TryCreateAsync(NewTopic topic, CancellationToken cancellation)
    {
        if (await ExistsAsync(topic.Name, cancellation))
        {
            return false;
        }

        var result = (await Admin.CreateTopicsAsync([topic], cancellation: cancellation))[0];
        if (result.Error != ErrorCode.TopicAlreadyExists)
        {
            KafkaException.ThrowIf(result.Error, $"failed to create topic {topic.Name}. {result.Message}");
            TaskTrace.TopicCreated(setup.Context.Logger, topic.Name, Spec.Name);
        }

        return result.Succeeded;
    }

    public void Dispose() => Admin.Dispose();

    private async Task<bool> ExistsAsync(string topic, CancellationToken cancellation) =>
        (await Admin.DescribeTopicsAsync([topic], cancellation))[0].Error != ErrorCode.UnknownTopicOrPartition;

    /// <summary>Passes if the principal may not describe the topic's settings.</summary>
    private async Task CheckCompactedAsync(string topic, CancellationToken cancellation)
    {
        var described = await Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], ["cleanup.policy"], cancellation: cancellation);
        if (described[0].Entries is [{ Value: not "compact" }])
        {
            throw new PluginSettingsException(
                "offsets.storage.topic", $"Retention would delete the offsets in {topic}. Set cleanup.policy=compact on the topic.");
        }
    }
}
