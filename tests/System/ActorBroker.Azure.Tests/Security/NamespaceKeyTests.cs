using ActorBroker.Azure.Tests.ServiceBus;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Testing;
using Azure.Messaging.EventHubs.Producer;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.Security;

public sealed class NamespaceKeyTests : IDisposable
{
    private static readonly EventHubProducerClientOptions HubOptions = new() { RetryOptions = { MaximumRetries = 0 } };
    private static readonly ServiceBusClientOptions BusOptions = new() { RetryOptions = { MaxRetries = 0 } };

    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_file_rotates_a_key_on_both_ports_and_survives_a_mistake()
    {
        await using var kafka = await StartAsync("app { primary = \"one=\", secondary = two }");
        await using var events = new EventHubProducerClient(ConnectionString(kafka, "app", "one="), "events", HubOptions);
        await using var dropped = CreateProducer(kafka, "app", "one=");
        await using var kept = CreateProducer(kafka, "app", "two");
        await Task.WhenAll(events.SendAsync([new("event")]), SendAsync(dropped), SendAsync(kept));

        await File.WriteAllTextAsync(file, "app { primary = hush+=");
        await Eventually.Holds(() => kafka.Nodes[0].ServiceProblems.Any(problem => problem.Contains("invalid HOCON in line 1")));
        await SendAsync(dropped);
        await File.WriteAllTextAsync(file, """{ "app": { "primary": "two", "secondary": "three" } }""");

        await Eventually.Holds(async () => await Record.ExceptionAsync(() => events.SendAsync([new("x")])) is UnauthorizedAccessException);
        await FailsAsync(ErrorCode.SaslAuthenticationFailed, SendAsync(dropped));
        await using var added = CreateProducer(kafka, "APP", "three");
        await Task.WhenAll(SendAsync(kept), SendAsync(added));
        Assert.Empty(kafka.Nodes[0].ServiceProblems);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Rights_apply_on_both_ports_without_acls()
    {
        await using var kafka = await StartAsync("writer { primary = w, rights = [Send] }, reader { primary = r, rights = listen }");
        await using var writer = CreateProducer(kafka, "writer", "w");
        await using var reader = CreateProducer(kafka, "reader", "r");
        await using var admin = new KafkaAdmin(new() { BootstrapServers = kafka.BootstrapServers, Security = Login(kafka, "writer", "w") });
        await using var events = new EventHubProducerClient(ConnectionString(kafka, "reader", "r"), "events", HubOptions);
        await using var sender = new ServiceBusClient(ConnectionString(kafka, "writer", "w"), BusOptions);
        await using var bus = new ServiceBusClient(ConnectionString(kafka, "reader", "r"), BusOptions);

        await SendAsync(writer);
        await sender.SendAsync("amq.kafka.mqtt/valve", "open");
        await FailsAsync(ErrorCode.TopicAuthorizationFailed, SendAsync(writer, "_actorbroker-queues"));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => sender.SendAsync("amq.kafka._actorbroker-queues/key", "forged"));
        await Assert.ThrowsAnyAsync<KafkaException>(() => SendAsync(reader));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => events.SendAsync([new("event")]));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => bus.SendAsync("amq.kafka.events/key", "reply"));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await admin.DeleteTopicsAsync(["events"]))[0].Error);
        Assert.Single(await kafka.RecordsAsync("events"));
    }

    private static string ConnectionString(TestKafka kafka, string name, string key) =>
        $"Endpoint=sb://127.0.0.1:{kafka.AmqpAddress.Port};SharedAccessKeyName={name};SharedAccessKey={key};UseDevelopmentEmulator=true";

    private static ClientSecurity Login(TestKafka kafka, string name, string key) =>
        new() { Sasl = new() { Mechanism = "PLAIN", UserName = "$ConnectionString", Password = ConnectionString(kafka, name, key) } };

    private static KafkaProducer CreateProducer(TestKafka kafka, string name, string key) =>
        new(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, Security = Login(kafka, name, key) });

    private static async Task SendAsync(KafkaProducer producer, string topic = "events") =>
        await producer.ProduceAsync(new(topic, null, new byte[1]));

    private static async Task FailsAsync(ErrorCode code, Task call) =>
        Assert.Equal(code, (await Assert.ThrowsAnyAsync<KafkaException>(() => call)).Error);

    private Task<TestKafka> StartAsync(string keys)
    {
        File.WriteAllText(file, keys);
        return TestKafka.StartAsync(options =>
            options.User("admin", "a").Topic("events").Topic("mqtt").Config("azure.keys-file", file).Amqp = true);
    }
}
