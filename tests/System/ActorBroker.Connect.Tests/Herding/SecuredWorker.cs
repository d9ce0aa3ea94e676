using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Testing;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Tests.Herding;

/// <summary>One node with ACLs. Ann manages connectors, Vic views them, and Wil may use all topics.</summary>
public sealed class SecuredWorker : IAsyncLifetime, ILoggerFactory, ILogger
{
    public DirectoryInfo Root { get; } = Scratch.Create("connect-worker");

    public TestKafka Kafka { get; private set; } = null!;

    public ConcurrentQueue<string> Lines { get; } = new();

    public WorkerApi As(string user) => new(Kafka.Nodes[0], $"{user}:pw");

    public string PathOf(string file) => Path.Combine(Root.FullName, "files", file);

    public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(options =>
    {
        options.Loggers = this;
        WorkerApi.Configure(options, Root.CreateSubdirectory("files")).Config("connect.plugin-path", AppContext.BaseDirectory)
            .Config("connect.providers.allowed-variables", "CONNECT_TEST_.*").Config("audit.file", PathOf("../audit.log"))
            .User("admin", "pw").User("ann", "pw").User("vic", "pw").User("wil", "pw")
            .Acl(new(new(AclResourceType.Cluster, "kafka-cluster"), "User:ann", AclOperation.AlterConfigs))
            .Acl(new(new(AclResourceType.Cluster, "kafka-cluster"), "User:vic", AclOperation.DescribeConfigs))
            .Acl(new(new(AclResourceType.Topic, "*"), "User:wil", AclOperation.All));
    });

    public async Task DisposeAsync()
    {
        await Kafka.DisposeAsync();
        Root.Delete(recursive: true);
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => Lines.Clear();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Lines.Enqueue($"{formatter(state, exception)} {exception}");
}

[CollectionDefinition(nameof(SecuredWorker))]
public sealed class SharedSecuredWorker : ICollectionFixture<SecuredWorker>;

public sealed class CarelessOptions
{
    [Setting("pin", "A secret with an unusual name.", Secret = true)]
    public string Pin { get; init; } = "";

    [Setting("target", "An address with an unusual name. Nothing connects to it.")]
    public string Target { get; init; } = "";

    [Setting("fail", "Whether the task fails.")]
    public bool Fail { get; init; }
}

/// <summary>Records the secret of each start, and prints it when it fails.</summary>
public sealed class CarelessSource : SourceConnector<CarelessOptions>
{
    public static ConcurrentQueue<(string Connector, string Pin)> Starts { get; } = new();

    public override IAsyncEnumerable<TaskPlan> PlanTasksAsync(int maxTasks, CancellationToken cancellationToken) =>
        AsyncEnumerable.Repeat(new TaskPlan([new Dictionary<string, string> { ["login"] = Options.Pin }]), 1);

    public override IAsyncEnumerable<SourceBatch> ReadAsync(SourceTaskContext task, CancellationToken cancellationToken)
    {
        Starts.Enqueue((Context.ConnectorName, Options.Pin));
        Context.Logger.Log(LogLevel.Warning, default, $"Using {Options.Pin}", null, static (text, _) => text);
        return Options.Fail ? throw new IOException($"{Options.Target} rejected {Options.Pin}") : AsyncEnumerable.Empty<SourceBatch>();
    }
}
