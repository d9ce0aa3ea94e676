using Confluent.Kafka;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSingleton(new ProducerBuilder<string, string>(new ProducerConfig
{
    BootstrapServers = builder.Configuration.GetConnectionString("messaging"),
    Acks = Acks.All,
}).Build());
builder.Services.AddHostedService<Shop>();
builder.Build().Run();

/// <summary>Produces one order per second.</summary>
internal sealed class Shop(IProducer<string, string> producer, ILogger<Shop> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var order = 1; await timer.WaitForNextTickAsync(stoppingToken); order++)
        {
            var sent = await producer.ProduceAsync("orders", new Message<string, string> { Key = $"customer-{order % 10}", Value = $"{order} apples" }, stoppingToken);
            logger.LogInformation("Sent order {Order} to partition {Partition}", order, sent.Partition.Value);
        }
    }
}
