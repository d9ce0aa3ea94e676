using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Connect.Plugins;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.Store;
using ActorBroker.Model.Options;
using ActorBroker.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Connect.Tests.Runtime;

/// <summary>A node on which the user bob may use only the names that start with "bob".</summary>
public sealed class RuntimeNode : IAsyncLifetime
{
    public TestKafka Kafka { get; private set; } = null!;

    public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(static options => options
        .User("admin", "secret").User("bob", "secret").Topic(RuntimeTest.OffsetTopic, 2, 1, ("cleanup.policy", "compact"))
        .Acl(new(new(AclResourceType.Topic, "bob", AclPatternType.Prefixed), "User:bob", AclOperation.All))
        .Acl(new(new(AclResourceType.TransactionalId, "g-bob", AclPatternType.Prefixed), "User:bob", AclOperation.Write))
        .Acl(new(new(AclResourceType.Group, "connect-bob", AclPatternType.Prefixed), "User:bob", AclOperation.Read)));

    public Task DisposeAsync() => Kafka.DisposeAsync().AsTask();
}

/// <summary>Runs the tasks of one connector as bob. The connector and its topic are both called <see cref="Name"/>.</summary>
public abstract class RuntimeTest(RuntimeNode node) : IClassFixture<RuntimeNode>, IAsyncLifetime
{
    public const string OffsetTopic = "shared-offsets";

    private protected const string Source = "connector.class=runtime.Source";
    private protected const string Tolerant = "errors.tolerance=all";

    private static readonly PluginCatalog Catalog = new([AppContext.BaseDirectory], NullLogger.Instance);

    private readonly List<ScriptedTask> tasks = [];

    private protected TestKafka Kafka => node.Kafka;

    private protected string Name { get; } = $"bob{Guid.NewGuid():N}";

    private protected string Sink => $"connector.class=runtime.Sink topics={Name}";

    private protected Meter Meter { get; } = new("test");

    private protected string? OffsetFile { get; set; }

    private protected ConnectOptions Worker { get; set; } = new()
    {
        GroupId = "g",
        OffsetTopic = OffsetTopic,
        OffsetPartitions = 1,
        OffsetFlushIntervalMs = 20,
        OffsetFlushTimeoutMs = 60_000,
        TaskShutdownTimeoutMs = 60_000,
        Defaults = new Dictionary<string, string>
        {
            ["key.converter"] = "StringConverter",
            ["value.converter"] = "StringConverter",
            ["consumer.heartbeat.interval.ms"] = "50",
            ["consumer.session.timeout.ms"] = "600000",
        },
    };

    private protected TaskRuntime Runtime => field ??= new(Worker, AccessOf("admin"), Catalog, TimeProvider.System, Meter, OffsetFile);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        Kafka.Faults.Clear();
        await Task.WhenAll(tasks.Select(static task => task.StopAsync())).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Runtime.DisposeAsync();
        Meter.Dispose();
    }

    /// <param name="settings">Pairs of name=value, separated by spaces. The last value of a name applies.</param>
    private protected ConnectorSetup Setup(string settings, TaskScript? script = null)
    {
        var all = $"name={Name} transforms=t transforms.t.type=runtime.Transform {settings}".Split(' ')
            .Select(static pair => pair.Split('=', 2)).GroupBy(static pair => pair[0])
            .ToDictionary(static pairs => pairs.Key, static string? (pairs) => pairs.Last()[1]);
        var context = new PluginContext { ConnectorName = all["name"]!, ConnectorSettings = all, Services = script };
        return new ConnectorSetup(context, AccessOf("bob")) { Redact = static text => text.Replace("hunter2", "[hidden]") };
    }

    private protected ScriptedTask Start(
        string settings, TaskScript? script = null, Func<TaskSetup, TaskSetup>? change = null, TaskLeases.TaskLease? lease = null)
    {
        script ??= new TaskScript();
        var setup = new TaskSetup(Setup(settings, script), 0, 1, new Dictionary<string, string>());
        var handle = Runtime.CreateTask(change?.Invoke(setup) ?? setup);
        handle.Lease = lease;
        tasks.Add(new ScriptedTask(handle, script));
        return tasks[^1];
    }

    private protected async Task CreateAsync(string topic, int partitions = 1, params (string, string?)[] configs) =>
        (await Kafka.Admin.CreateTopicsAsync([new(topic, partitions) { Configs = configs.ToDictionary() }]))[0].ThrowIfFailed();

    private protected Task ProduceAsync(params string?[] values) =>
        ProduceAsync(values.Select(value => new ProducerRecord(Name, null, value)));

    private protected async Task ProduceAsync(IEnumerable<ProducerRecord> records)
    {
        await using var producer = new KafkaProducer(AccessOf("admin").CreateProducerOptions([]));
        await Task.WhenAll(records.Select(record => producer.ProduceAsync(record)));
    }

    /// <summary>Waits for a topic's committed values, which become visible shortly after a transaction ends.</summary>
    private protected async Task ExpectValuesAsync(params string[] expected)
    {
        await Kafka.ExpectAsync(Name, record => record.ValueText == expected[^1], Eventually.Deadline, committed: true);
        Assert.Equal(expected, (await Kafka.RecordsAsync(Name, committed: true)).Select(static record => record.ValueText));
    }

    private protected async Task<long?> OffsetAsync(string settings) =>
        (long?)(await Runtime.ReadOffsetsAsync(Setup(settings), default)).SingleOrDefault()?.Offset!.Values.Single();

    private ClientAccess AccessOf(string user) => new(new Dictionary<string, string>
    {
        ["bootstrap.servers"] = Kafka.BootstrapServers,
        ["security.protocol"] = "SASL_PLAINTEXT",
        ["sasl.mechanism"] = "PLAIN",
        ["sasl.username"] = user,
        ["sasl.password"] = "secret",
    });
}

internal sealed class ScriptedTask
{
    private readonly CancellationTokenSource stop = new();
    private readonly Task running;

    public ScriptedTask(TaskHandle handle, TaskScript script) => (Handle, Script, running) = (handle, script, handle.RunAsync(stop.Token));

    public TaskHandle Handle { get; }

    public TaskScript Script { get; }

    public Task StopAsync()
    {
        stop.Cancel();
        return running;
    }

    public Task<T> FailsAsync<T>()
        where T : Exception => Assert.ThrowsAsync<T>(() => running.WaitAsync(Eventually.Deadline));

    /// <summary>Waits for a condition, and throws the task's error if it fails first.</summary>
    public async Task UntilAsync(Func<TaskScript, bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "")
    {
        await Eventually.Holds(() => running.IsFaulted || holds(Script), what);
        await (running.IsFaulted ? running : Task.CompletedTask);
    }
}
