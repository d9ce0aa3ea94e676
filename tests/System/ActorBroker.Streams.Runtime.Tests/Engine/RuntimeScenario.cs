using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Testing;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Runtime.Tests;

/// <summary>One application id with its topics and instances. The default topology appends each key's values.</summary>
public abstract class RuntimeScenario(RuntimeCluster cluster) : IClassFixture<RuntimeCluster>, IAsyncLifetime
{
    private readonly List<StreamsApplication> instances = [];

    protected TestKafka Kafka => cluster.Kafka;

    protected string Id { get; } = $"app{Guid.NewGuid():N}";

    protected string Input => $"{Id}.in";

    protected string Output => $"{Id}.out";

    protected string Changelog => $"{Id}-lists-changelog";

    protected FaultScope OwnRequests => new(ClientId: Id);

    protected string StateDirectory => field ??= Scratch.Create("streams").FullName;

    protected ConcurrentQueue<(int Id, string Text)> Log { get; } = [];

    protected KafkaProducer Producer => field ??= new(new ProducerOptions { BootstrapServers = Kafka.BootstrapServers });

    public Task InitializeAsync() => CreateAsync(Output);

    public async Task DisposeAsync()
    {
        Kafka.Faults.Clear();
        await Task.WhenAll(instances.Select(static instance => instance.StopAsync()));
        await Producer.DisposeAsync();
    }

    protected static void OnDisk(StreamsOptions options) => options.Stores = new RocksDbStoreEngine();

    protected static int CountOf(StreamsApplication instance, StreamTaskPhase phase) => instance.Tasks.Count(task => task.Phase == phase);

    protected static Task<StreamsException> FailureOf(StreamsApplication instance) =>
        Assert.ThrowsAnyAsync<StreamsException>(() => instance.Completion.WaitAsync(Eventually.Deadline));

    protected async Task CreateAsync(string topic, int partitions = 1) =>
        (await Kafka.Admin.CreateTopicsAsync([new NewTopic(topic, partitions)]))[0].ThrowIfFailed();

    protected Action<StreamBuilder> Appending(Action<string>? onValue = null) => builder => builder.Stream<string, string>(Input)
        .Peek((_, value) => onValue?.Invoke(value))
        .GroupByKey().Reduce(static (list, value) => list + value, "lists").ToStream().To(Output);

    protected async Task<StreamsApplication> StartAsync(Action<StreamBuilder> build, Action<StreamsOptions>? configure = null)
    {
        var builder = new StreamBuilder();
        build(builder);
        var options = new StreamsOptions
        {
            ApplicationId = Id,
            BootstrapServers = Kafka.BootstrapServers,
            Guarantee = ProcessingGuarantee.ExactlyOnce,
            CommitInterval = TimeSpan.FromMilliseconds(10),
            StateDirectory = StateDirectory,
            LoggerFactory = new Recorder(Log),
            ClientProperties = { ["transaction.timeout.ms"] = "600000", ["retry.backoff.ms"] = "10", ["fetch.max.wait.ms"] = "50" },
        };
        configure?.Invoke(options);
        instances.Add(new StreamsApplication(builder.Build(), options));
        await instances[^1].StartAsync();
        return instances[^1];
    }

    protected Task SendAsync(string key, string? value, string? topic = null, int? partition = null, long? timeMs = null) =>
        Producer.ProduceAsync(new ProducerRecord(topic ?? Input, key, value) { Partition = partition, TimestampMs = timeMs });

    /// <summary>Waits for a number of committed results, and returns them as "key=value".</summary>
    protected async Task<List<string>> ResultsAsync(int count)
    {
        IReadOnlyList<ConsumeResult> records = [];
        await UntilAsync(async () => (records = await Kafka.RecordsAsync(Output, committed: true)).Count >= count);
        return [.. records.Select(static record => $"{record.KeyText}={record.ValueText}")];
    }

    protected async Task ExpectAsync(params string[] results) => Assert.Equal(results, await ResultsAsync(results.Length));

    protected async Task<long> CommittedAsync(string topic) =>
        (await Kafka.Admin.ListGroupOffsetsAsync(Id)).Where(offset => offset.Partition.Topic == topic).Sum(static offset => offset.Offset);

    protected Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(() => Task.FromResult(condition()), what);

    protected Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Eventually.Holds(condition, what, () => string.Join('\n', Log.TakeLast(20)));

    private sealed class Recorder(ConcurrentQueue<(int, string)> lines) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format) =>
            lines.Enqueue((id.Id, $"{format(state, error)} {error}"));

        public void Dispose() => lines.Clear();
    }
}
