using ActorBroker.Client;
using ActorBroker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Bills.Tests;

/// <summary>Tests the unmodified service, with its own Kafka client, against a real in-process broker.</summary>
public sealed class BillWriterTests : IAsyncLifetime
{
    private TestKafka kafka = null!;
    private IHost service = null!;

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(o => o.Topic("orders", partitions: 3).Topic("bills"));
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddBillWriter(kafka.BootstrapServers);
        service = builder.Build();
        await service.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await service.StopAsync();
        service.Dispose();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task Each_order_gets_a_bill()
    {
        await OrderAsync("ann", "two apples");

        var bill = await kafka.ExpectAsync("bills", bill => bill.KeyText == "ann");

        Assert.Equal("to pay: two apples", bill.ValueText);
    }

    [Fact]
    public async Task A_broker_that_dies_costs_no_bill()
    {
        await OrderAsync("bob", "a pear");
        await kafka.ExpectAsync("bills", bill => bill.KeyText == "bob");

        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();
        await OrderAsync("cid", "a plum");

        await kafka.ExpectAsync("bills", bill => bill.KeyText == "cid", within: TimeSpan.FromSeconds(60));
    }

    private async Task OrderAsync(string customer, string order)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("orders", customer, order));
    }
}
