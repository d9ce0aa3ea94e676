using System.Globalization;
using System.Net.Mail;
using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.Cli.Demo;

/// <summary>The shop's applications. They are ordinary Kafka clients, and run until they are cancelled.</summary>
internal sealed class DemoApplications(string bootstrapServer)
{
    // The checkout writes about ten orders a second.
    private static readonly TimeSpan BillingTime = TimeSpan.FromMilliseconds(160);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource firstOrder = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes when billing has received an order.</summary>
    public Task FirstOrder => firstOrder.Task;

    /// <summary>Writes an invoice for each order, more slowly than the orders arrive.</summary>
    public async Task BillAsync(CancellationToken cancellation)
    {
        await using var producer = new KafkaProducer(
            new ProducerOptions { BootstrapServers = bootstrapServer, ClientId = DemoShop.Billing });
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = bootstrapServer,
            ClientId = DemoShop.Billing,
            GroupId = DemoShop.Billing,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AutoCommitIntervalMs = 1_000,
        });
        await consumer.SubscribeAsync([DemoShop.Orders], null, cancellation);
        await foreach (var order in consumer.ConsumeAllAsync(cancellation))
        {
            firstOrder.TrySetResult();
            var invoice = new JsonObject { ["to"] = order.KeyText, ["invoice"] = order.Offset + 1 };
            await producer.ProduceAsync(new ProducerRecord(DemoShop.Invoices, order.KeyText, invoice.ToJsonString()), cancellation);
            await Task.Delay(BillingTime, cancellation);
        }
    }

    /// <summary>Reads the refunds, after writing the first. It retries one that is not an amount, until an operator steps in.</summary>
    public async Task AccountAsync(CancellationToken cancellation)
    {
        await using (var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrapServer, ClientId = "shop" }))
        {
            await producer.ProduceAsync(new ProducerRecord(DemoShop.Refunds, null, "12.50"), cancellation);
        }

        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = bootstrapServer,
            ClientId = DemoShop.Accounting,
            GroupId = DemoShop.Accounting,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AutoCommitIntervalMs = 1_000,
            HeartbeatIntervalMs = 1_000,
            AllowAutoCreateTopics = false,
        });
        await consumer.SubscribeAsync([DemoShop.Refunds], null, cancellation);
        await foreach (var refund in consumer.ConsumeAllAsync(cancellation))
        {
            if (!decimal.TryParse(refund.ValueText, CultureInfo.InvariantCulture, out _))
            {
                consumer.Seek(refund.Partition, refund.Offset);
                await Task.Delay(RetryBackoff, cancellation);
            }
        }
    }

    /// <summary>Works the invoices as a queue, and rejects those whose key is not an email address. It sends no mail.</summary>
    public async Task MailAsync(CancellationToken cancellation)
    {
        await using var consumer = new KafkaShareConsumer(new ShareConsumerOptions
        {
            BootstrapServers = bootstrapServer,
            ClientId = DemoShop.Mailer,
            GroupId = DemoShop.Mailer,
            AcknowledgementMode = ShareAcknowledgementMode.Explicit,
        });
        await consumer.SubscribeAsync(DemoShop.Invoices);
        await foreach (var invoice in consumer.ConsumeAllAsync(cancellation))
        {
            var outcome = MailAddress.TryCreate(invoice.KeyText, out _) ? AcknowledgeType.Accept : AcknowledgeType.Reject;
            await consumer.AcknowledgeAsync(invoice, outcome, cancellation);
        }
    }
}
