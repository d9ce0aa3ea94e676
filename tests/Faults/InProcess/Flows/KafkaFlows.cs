using ActorBroker.Client.Hosting;
using ActorBroker.FaultHarness;
using ActorBroker.Protocol;
using ActorBroker.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Guarantees.Flows;

/// <summary>A consumer that stores its position in a group, and has asked to be told instead of being reset.</summary>
internal sealed class ConsumerFlow() : Flow("consumer", "Consumer", FlowRoles.Reader)
{
    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        var consumer = await UseAsync(() => new KafkaConsumer(new()
        {
            BootstrapServers = Site.Kafka.BootstrapServers,
            GroupId = Name,
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.None,
        }));
        try
        {
            if (consumer.Assignment.Count == 0)
            {
                var partitions = Enumerable.Range(0, Partition + 1).Select(index => new TopicPartition(Name, index)).ToList();
                var committed = await consumer.CommittedAsync(partitions, cancellation);
                consumer.Assign(partitions);
                partitions.Except(committed.Keys).ToList().ForEach(partition => consumer.Seek(partition, 0));
            }

            while (await consumer.ConsumeAsync(Backoff, cancellation) is { } record)
            {
                Recorder.Receive(record.ValueText);
            }

            await consumer.CommitAsync(cancellation);
        }
        catch (KafkaException error) when (error is LogTruncationException or { Error: ErrorCode.OffsetOutOfRange })
        {
            throw new ReaderStoppedException(error.Message);
        }
    }
}

internal sealed class HostedConsumerFlow() : Flow("hosted", "Hosted consumer", FlowRoles.Reader)
{
    protected override Task ReadAsync(CancellationToken cancellation) => UseAsync(StartHostAsync, StopHostAsync);

    private static async Task StopHostAsync(IHost host)
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private async Task<IHost> StartHostAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["Kafka:bootstrap.servers"] = Site.Kafka.BootstrapServers;
        builder.Configuration["Kafka:auto.offset.reset"] = "earliest";
        builder.Services.AddSingleton(Recorder).AddSingleton<ILoggerFactory>(Scene.Log).AddSingleton<IHostLifetime, EmbeddedLifetime>();
        builder.Services.AddActorBrokerClient(builder.Configuration.GetSection("Kafka"));
        builder.Services.AddActorBrokerConsumer<Handler>(Name, [Name]);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>The default lifetime would swallow the signals that stop the whole test.</summary>
    private sealed class EmbeddedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Handler(Recorder recorder) : IRecordHandler
    {
        public Task HandleAsync(ConsumeResult record, CancellationToken cancellation)
        {
            recorder.Receive(record.ValueText);
            return Task.CompletedTask;
        }
    }
}

internal sealed class ShareGroupFlow() : Flow("share_group", "Share group", FlowRoles.Reader)
{
    protected override Promise Promise => Promise.AtLeastOnce;

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await Site.TrySetAsync(new(ConfigResourceType.Group, Name), "share.auto.offset.reset", "earliest");
        await Site.TrySetAsync(new(ConfigResourceType.Group, Name), "share.record.lock.duration.ms", "15000");
    }

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        var consumer = await UseAsync(
            () => new KafkaShareConsumer(new() { BootstrapServers = Site.Kafka.BootstrapServers, GroupId = Name, FetchMaxWaitMs = 100 }),
            member => member.SubscribeAsync(Name));
        while (await consumer.ConsumeAsync(Backoff, cancellation) is { } record)
        {
            Recorder.Receive(record.ValueText);
        }

        await consumer.CommitAsync(cancellation);
    }
}

internal sealed class StreamsFlow() : Flow("streams", "Streams task", FlowRoles.Reader)
{
    private Task running = Task.CompletedTask;

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        await UseAsync(Start);
        if (running.Exception is { } error)
        {
            throw new ReaderStoppedException(error.Message);
        }
    }

    private StreamsApplication Start()
    {
        var builder = new StreamBuilder();
        builder.Stream<string, string>(Name).ForEach((_, value) => Recorder.Receive(value));
        var options = new StreamsOptions { ApplicationId = Name, BootstrapServers = Site.Kafka.BootstrapServers };
        options.LoggerFactory = Scene.Log;
        var application = new StreamsApplication(builder.Build(), options);
        running = application.RunAsync(CancellationToken.None);
        return application;
    }
}
