using ActorBroker.Client;
using ActorBroker.Client.Hosting;

var builder = Host.CreateApplicationBuilder(args);
builder.Configuration["Kafka:bootstrap.servers"] = builder.Configuration.GetConnectionString("messaging");
builder.Services.AddActorBrokerClient(builder.Configuration.GetSection("Kafka"));
builder.Services.AddActorBrokerConsumer<Billing>("billing", ["orders"]);
builder.Build().Run();

/// <summary>Bills each order. If the handler throws, the order is retried.</summary>
internal sealed class Billing(ILogger<Billing> logger) : IRecordHandler
{
    public Task HandleAsync(ConsumeResult record, CancellationToken cancellation)
    {
        logger.LogInformation("Billed {Customer} for {Order}", record.KeyText, record.ValueText);
        return Task.CompletedTask;
    }
}
