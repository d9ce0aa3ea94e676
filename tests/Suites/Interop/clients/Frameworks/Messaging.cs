using System.Collections.Concurrent;
using ActorBroker.Testing;
using Confluent.Kafka;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Wolverine;
using Wolverine.ErrorHandling;
using Wolverine.Kafka;

/// <summary>An order that is worth so much. Public, as Wolverine compiles code for it.</summary>
public sealed record OrderPlaced(string Id, int Amount);

/// <summary>Wolverine finds it by its method.</summary>
public static class OrderHandler
{
    private static readonly ConcurrentQueue<OrderPlaced> Done = new();

    private static readonly ConcurrentDictionary<string, int> Attempts = new();

    /// <summary>Orders without an amount never succeed; one of 13 does at the third attempt.</summary>
    public static void Handle(OrderPlaced order)
    {
        var attempt = Attempts.AddOrUpdate(order.Id, 1, static (_, before) => before + 1);
        if (order.Amount == 0 || (order.Amount == 13 && attempt < 3))
        {
            throw new InvalidOperationException($"attempt {attempt} of order {order.Id}");
        }

        Done.Enqueue(order);
    }

    internal static bool HasDone(OrderPlaced order) => Done.Contains(order);

    internal static int AttemptsOf(string id) => Attempts.GetValueOrDefault(id);
}

/// <summary>An application of Wolverine that publishes orders to a topic and handles what comes from there.</summary>
internal static class Messaging
{
    private const string Orders = "orders";
    private const string DeadLetters = "orders-dead";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(45);

    public static async Task SendAndReceiveAsync()
    {
        await using var kafka = await TestKafka.StartAsync();
        using var host = await StartAsync(kafka);
        OrderPlaced[] orders = [.. Enumerable.Range(1, 10).Select(i => new OrderPlaced($"sent-{i}", 100 + i))];
        foreach (var order in orders)
        {
            await host.MessageBus().PublishAsync(order);
        }

        await UntilAsync(() => orders.All(OrderHandler.HasDone), "all orders handled");
        await kafka.ExpectGroupAsync("shop", group => group.TotalLag == 0 && group.Committed.Count > 0, Deadline);
        await host.StopAsync();
    }

    public static async Task RetryAndGiveUpAsync()
    {
        await using var kafka = await TestKafka.StartAsync();
        using var host = await StartAsync(kafka);
        var late = new OrderPlaced("late", 13);
        await host.MessageBus().PublishAsync(late);
        await host.MessageBus().PublishAsync(new OrderPlaced("hopeless", 0));

        await UntilAsync(() => OrderHandler.HasDone(late), "the order that succeeds late");
        var dead = await kafka.ExpectAsync(DeadLetters, record => record.ValueText?.Contains("hopeless", StringComparison.Ordinal) == true, Deadline);
        if (OrderHandler.AttemptsOf("hopeless") != 3 || !dead.Headers.Any(header => header.Key == "exception-message"))
        {
            throw new InvalidOperationException($"{OrderHandler.AttemptsOf("hopeless")} attempts instead of 3, and a dead letter with {string.Join(", ", dead.Headers.Select(header => header.Key))}");
        }

        await host.StopAsync();
    }

    private static Task<IHost> StartAsync(TestKafka kafka) => Host.CreateDefaultBuilder()
        .ConfigureLogging(static logging => logging.ClearProviders())
        .UseWolverine(options =>
        {
            options.UseRuntimeCompilation();
            options.Discovery.DisableConventionalDiscovery().IncludeType(typeof(OrderHandler));
            options.UseKafka(kafka.BootstrapServers).AutoProvision().DeadLetterQueueTopicName(DeadLetters)
                .ConfigureConsumers(static consumer => (consumer.GroupId, consumer.AutoOffsetReset) = ("shop", AutoOffsetReset.Earliest));
            options.PublishMessage<OrderPlaced>().ToKafkaTopic(Orders).SendInline();
            options.ListenToKafkaTopic(Orders).ProcessInline().EnableNativeDeadLetterQueue();
            options.Policies.OnException<InvalidOperationException>().RetryTimes(2).Then.MoveToErrorQueue();
        })
        .StartAsync();

    private static async Task UntilAsync(Func<bool> condition, string what)
    {
        using var limit = new CancellationTokenSource(Deadline);
        while (!condition())
        {
            if (limit.IsCancellationRequested)
            {
                throw new TimeoutException($"not within {Deadline.TotalSeconds} s: {what}");
            }

            await Task.Delay(5);
        }
    }
}
