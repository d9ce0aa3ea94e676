using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting.Tests;

/// <summary>A topic, a group of the same name, and the hosts of one test.</summary>
internal sealed class HostedScenario : IAsyncDisposable, ILoggerProvider, ILogger
{
    private readonly List<IHost> hosts = [];
    private readonly KafkaProducer producer;

    public HostedScenario(OneNode node)
    {
        Properties = new()
        {
            ["bootstrap.servers"] = node.Servers, ["auto.offset.reset"] = "earliest", ["auto.commit.interval.ms"] = "50",
            ["heartbeat.interval.ms"] = "100", ["fetch.max.wait.ms"] = "50",
        };
        (Admin, producer) = (new KafkaClients(Properties).CreateAdmin(), new KafkaClients(Properties).CreateProducer());
    }

    public string Topic { get; } = "t-" + Guid.NewGuid().ToString("N");

    public string DeadLetters => Topic + "-dead";

    public Dictionary<string, string> Properties { get; }

    public KafkaAdmin Admin { get; }

    /// <summary>Gets what the handlers have reported.</summary>
    public ConcurrentQueue<string> Seen { get; } = new();

    public ConcurrentQueue<int> LogEvents { get; } = new();

    public static string? HeaderOf(ConsumeResult record, string name) =>
        Encoding.UTF8.GetString(record.Headers.Single(header => header.Key == $"__consumer.errors.{name}").Value!.Value.Span);

    public static async Task<HealthReportEntry> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["kafka-consumers"];

    public static Task WaitForExitAsync(IHost host) => host.WaitForShutdownAsync().WaitAsync(Eventually.Deadline);

    public async Task CreateAsync(params NewTopic[] topics) =>
        Assert.All(await Admin.CreateTopicsAsync(topics), static result => Assert.Equal(ErrorCode.None, result.Error));

    /// <summary>Produces values whose first character is the key.</summary>
    public Task ProduceAsync(params string[] values) => ProduceAsync(0, values);

    public Task ProduceAsync(int partition, params string[] values) =>
        Task.WhenAll(values.Select(value => ProduceAsync(new ProducerRecord(Topic, value[..1], value) { Partition = partition })));

    public Task ProduceAsync(ProducerRecord record) => producer.ProduceAsync(record);

    public async Task<IHost> StartAsync(Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging(logging => logging.AddProvider(this)).AddSingleton(Seen).AddActorBrokerClient(Properties);
        builder.Services.AddHealthChecks().AddActorBrokerConsumers();
        register(builder.Services);
        var host = builder.Build();
        hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    public Task<IHost> StartAsync(Action<HostedConsumerOptions> configure, Func<ConsumedRecord<string>, CancellationToken, Task> handle) =>
        StartAsync(services => Consumer(services).Configure(configure)
            .Handle(RecordDeserializers.Utf8, (record, _, cancellation) => handle(record, cancellation)));

    public HostedConsumerBuilder Consumer(IServiceCollection services) => services.AddActorBrokerConsumer(Subscribe);

    public void Subscribe(HostedConsumerOptions options) => (options.GroupId, options.Topics) = (Topic, [Topic]);

    /// <summary>Reports a value, and fails if it contains an exclamation mark.</summary>
    public Task NoteAsync(ConsumedRecord<string> record, CancellationToken cancellation)
    {
        Seen.Enqueue(record.Value!);
        return record.Value!.Contains('!') ? throw new InvalidOperationException($"{record.Value} failed") : Task.CompletedTask;
    }

    public Task WaitForSeenAsync(int count) => Eventually.Holds(() => Seen.Count >= count, details: () => string.Join(' ', Seen));

    public async Task<long> CommittedAsync() => (await Admin.ListGroupOffsetsAsync(Topic)).Sum(static offset => offset.Offset);

    public Task WaitForCommitAsync(long offset) => Eventually.Holds(async () => await CommittedAsync() == offset);

    public async Task<List<ConsumeResult>> ReadAsync(string topic)
    {
        await using var consumer = new KafkaClients(Properties).CreateConsumer();
        var partition = new TopicPartition(topic, 0);
        var end = (await consumer.EndOffsetsAsync([partition]))[partition];
        consumer.Assign([KeyValuePair.Create(partition, 0L)]);
        List<ConsumeResult> records = [];
        while (records.Count < end)
        {
            records.Add(await consumer.ConsumeAsync(Eventually.Deadline) ?? throw new TimeoutException($"Failed to read {topic}."));
        }

        return records;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts)
        {
            await host.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing
                | ConfigureAwaitOptions.ContinueOnCapturedContext);
            host.Dispose();
        }

        await producer.DisposeAsync();
        Admin.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose()
    {
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format) =>
        LogEvents.Enqueue(id.Id);
}
