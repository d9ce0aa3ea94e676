using Confluent.Kafka;

namespace Bills;

/// <summary>Writes a bill for each order. If the service fails before writing it, the order is redelivered.</summary>
public sealed class BillWriter(IConsumer<string, string> orders, IProducer<string, string> bills, ILogger<BillWriter> logger) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Run(() => WriteAsync(stoppingToken), CancellationToken.None);

    private async Task WriteAsync(CancellationToken stopping)
    {
        orders.Subscribe("orders");
        try
        {
            while (true)
            {
                var order = orders.Consume(stopping);
                await bills.ProduceAsync("bills", new Message<string, string> { Key = order.Message.Key, Value = $"to pay: {order.Message.Value}" }, stopping);
                orders.Commit(order);
                logger.LogInformation("Wrote the bill for {Customer}", order.Message.Key);
            }
        }
        catch (OperationCanceledException)
        {
            orders.Close(); // another instance takes over the partitions immediately
        }
    }
}

public static class BillWriterExtensions
{
    public static IServiceCollection AddBillWriter(this IServiceCollection services, string bootstrapServers) => services
        .AddSingleton(_ => new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrapServers, GroupId = "bills", EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Earliest,
        }).Build())
        .AddSingleton(_ => new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = bootstrapServers, EnableIdempotence = true }).Build())
        .AddHostedService<BillWriter>();
}
