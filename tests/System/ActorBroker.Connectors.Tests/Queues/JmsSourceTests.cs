using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Queues.Jms;
using ActorBroker.Harness.Servers;
using Amqp;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Connectors.Tests.Queues;

/// <summary>Runs against ActiveMQ, or against RabbitMQ's AMQP 1.0 where ActiveMQ is not available.</summary>
[Trait("Category", "Server")]
[Collection(nameof(QueueServers))]
public sealed class JmsSourceTests(QueueServers servers)
{
    private readonly string name = $"q{Guid.NewGuid():N}";
    private bool usesRabbit = !ActiveMqServer.IsAvailable;

    private int Port => usesRabbit ? servers.Rabbit.Port : servers.ActiveMq.Port;

    private string Queue => usesRabbit ? $"/amq/queue/{name}" : name;

    public static TheoryData<SourceCheck> Checks =>
        Conformance.ConformanceCases.SourceChecks(SourceCheck.ExactlyOnce, SourceCheck.BadRecord, SourceCheck.Outage);

    [Theory]
    [MemberData(nameof(Checks))]
    public async Task Passes_the_conformance_kit(SourceCheck check)
    {
        await SendAsync(Queue);
        Assert.True(await new SourceConformance<ActiveMqSourceConnector>
        {
            Settings = Settings("batch.size=3", "activemq.username=guest", "activemq.password=guest"),
            Append = ids => SendAsync(Queue, [.. ids.Select(static id => new Message($"{id}") { Header = new() { Durable = true } })]),
            IdOf = static record => int.Parse((string)((ConnectStruct)record.Value.Value!)["text"]!),
        }.RunAsync(check));
    }

    [Fact]
    public async Task A_message_becomes_the_JMS_key_and_value()
    {
        await SendAsync(Queue, new Message("é")
        {
            Header = new() { Durable = true, Priority = 7 },
            Properties = new()
            {
                MessageId = "ID:1", CorrelationId = "c", Subject = "order", ReplyTo = "topic://replies", To = "queue://orders",
                CreationTime = DateTime.UnixEpoch.AddSeconds(5),
            },
            ApplicationProperties = new() { ["n"] = 3 },
        });
        await using var source = Source();
        var record = Assert.Single(await source.ReadAsync(1));
        Assert.Equal(
            ("io.confluent.connect.jms.Key", "io.confluent.connect.jms.Value"), (record.Key.Schema!.Name, record.Value.Schema!.Name));
        Assert.Equal("Struct{messageID=ID:1}", JavaText.Of(record.Key.Value));
        Assert.Equal(
            "Struct{messageID=ID:1,messageType=text,timestamp=5000,deliveryMode=2,correlationID=c,"
                + "replyTo=Struct{destinationType=topic,name=replies},"
                + "destination=Struct{destinationType=queue,name=orders},redelivered=false,type=order,"
                + "expiration=0,priority=7,properties={n=Struct{propertyType=integer,integer=3}},text=é}",
            JavaText.Of(record.Value.Value));
    }

    [Fact]
    public async Task No_kind_of_body_blocks_the_queue()
    {
        await SendAsync(
            Queue,
            new Message { BodySection = new Data { Binary = [0, 255] } },
            new Message(new Map { ["k"] = 1.5 }),
            new Message(new List { 1 }),
            new Message { BodySection = new AmqpSequence { List = new List { 1, "a" } } });
        await using var source = Source();
        var values = (await source.ReadAsync(4)).Select(static record => (ConnectStruct)record.Value.Value!).ToList();
        Assert.Equal(["bytes", "map", "stream", "stream"], values.Select(static value => value["messageType"]));
        Assert.Equal(new byte[] { 0, 255 }, values[0]["bytes"]);
        Assert.Equal("{k=Struct{propertyType=double,double=1.5}}", JavaText.Of(values[1]["map"]));
    }

    [Fact]
    public async Task Only_delivered_batches_are_acknowledged()
    {
        await SendAsync(Queue, Texts("abc"));
        await using var source = Source("batch.size=1", "max.pending.messages=2");
        var first = await source.ReadBatchAsync();
        await first!.OnDelivered!(default);
        Assert.Equal("bc", await ReadAsync(source, 2));
        await source.StopAsync();
        Assert.Equal("bc", string.Concat((await ReadAsync(source, 2)).Order()));
    }

    [Theory]
    [InlineData(3, 64 << 20)]
    [InlineData(4096, 100_000)]
    public async Task Unacknowledged_messages_are_limited_by_count_and_by_memory(int maxPending, int budget)
    {
        const string Sent = "abcdefghijklmnopqrst";
        await SendAsync(Queue, [.. Sent.Select(static letter => new Message($"{letter}".PadRight(10_000)))]);
        await using var source = new SourceHarness(() =>
            PluginHarness.Create<ActiveMqSourceConnector>(
                Settings($"max.pending.messages={maxPending}"), new() { BufferLimitBytes = budget }));
        var all = "";
        while (all.Length < Sent.Length)
        {
            var batch = (await ReadAsync(source, 1)).Replace(" ", "");
            Assert.InRange(batch.Length, 1, 3);
            all += batch;
            await source.CommitAsync();
        }

        Assert.Equal(Sent, all);
    }

    [ActiveMqFact]
    public async Task The_task_reconnects_after_the_broker_is_killed()
    {
        await SendAsync(Queue, Texts("a"));
        await using var source = Source($"activemq.url=failover:(tcp://127.0.0.1:{Port + 1},amqp://127.0.0.1:{Port})?randomize=false");
        Assert.Equal("a", await ReadAsync(source, 1));
        await servers.ActiveMq.RestartAsync();
        await source.CommitAsync();
        Assert.Equal("a", await ReadAsync(source, 1));
    }

    [ActiveMqFact]
    public async Task The_broker_applies_the_selector()
    {
        await SendAsync(Queue, Texts("abc"));
        await using var invalid = Source("jms.message.selector=letter <");
        Assert.Contains("jms.message.selector", (await Assert.ThrowsAsync<PluginSettingsException>(() => invalid.ReadAsync(1))).Message);
        await using var source = Source("jms.message.selector=letter <> 'b'");
        Assert.Equal("ac", await ReadAsync(source, 2));
    }

    [ActiveMqFact]
    public async Task A_durable_subscription_keeps_messages_while_the_task_is_stopped()
    {
        string[] settings = ["jms.destination.type=topic", "jms.subscription.durable=true", "jms.subscription.name=s"];
        await using var source = Source(settings);
        var subscribed = source.ReadAsync(1);
        while (!subscribed.IsCompleted)
        {
            await SendAsync($"topic://{name}", Texts("a"));
        }

        await subscribed;
        await Connector(settings).ValidateAsync(default);
        await source.StopAsync();
        await SendAsync($"topic://{name}", Texts("z"));
        await Eventually.Holds(async () => (await ReadAsync(source, 1)).EndsWith('z'));
        Assert.Single((await Connector(settings).PlanTasksAsync(4, default).FirstAsync()).Assignments);
    }

    [ActiveMqFact]
    public async Task An_OpenWire_port_is_explained()
    {
        var connector = Connector($"activemq.url=tcp://127.0.0.1:{Port + 1}");
        Assert.Contains("OpenWire", (await Assert.ThrowsAsync<PluginSettingsException>(() => connector.ValidateAsync(default))).Message);
    }

    [Fact]
    public async Task The_IBM_MQ_settings_connect_with_TLS_and_a_password()
    {
        usesRabbit = true;
        await SendAsync(Queue, Texts("a"));
        await using var source = new SourceHarness(() => Create(trustsServer: true));
        Assert.Equal("a", await ReadAsync(source, 1));
        Assert.Contains(
            "certificate", (await Assert.ThrowsAsync<PluginSettingsException>(() => Create(false).ValidateAsync(default))).Message);

        IbmMqSourceConnector Create(bool trustsServer) => PluginHarness.Create<IbmMqSourceConnector>(QueueServers.Parse(
        [
            "mq.hostname=127.0.0.1", $"mq.port={servers.Rabbit.TlsPort}", "mq.username=guest", "mq.password=guest",
            $"jms.destination.name={Queue}", .. servers.Stores("mq.tls.", trustsServer),
        ]));
    }

    [Fact]
    public async Task A_node_copies_a_queue_to_a_topic()
    {
        await SendAsync(Queue, Texts("ab"));
        await using var node = await WorkerNode.StartAsync();
        await node.CreateAsync(Settings("connector.class=io.confluent.connect.activemq.ActiveMQSourceConnector", "max.pending.messages=1"));
        Assert.Contains("\"text\":\"b\"", (await node.WaitForRecordsAsync("out", 2))[1]);
    }

    private static Message[] Texts(string letters) =>
    [
        .. letters.Select(char.ToString).Select(static letter =>
            new Message(letter) { Header = new() { Durable = true }, ApplicationProperties = new() { ["letter"] = letter } }),
    ];

    private static async Task<string> ReadAsync(SourceHarness source, int count) =>
        string.Concat((await source.ReadAsync(count)).Select(static record => ((ConnectStruct)record.Value.Value!)["text"]));

    private Dictionary<string, string?> Settings(params string[] settings) =>
        QueueServers.Parse([$"activemq.url=amqp://127.0.0.1:{Port}", $"jms.destination.name={Queue}", .. settings]);

    private ActiveMqSourceConnector Connector(params string[] settings) =>
        PluginHarness.Create<ActiveMqSourceConnector>(Settings(settings));

    private SourceHarness Source(params string[] settings) => new(() => Connector(settings));

    private async Task SendAsync(string address, params Message[] messages)
    {
        await (usesRabbit ? servers.WithQueueAsync(name, static _ => Task.CompletedTask) : Task.CompletedTask);
        var connection = await Connection.Factory.CreateAsync(new Address("127.0.0.1", Port, "guest", "guest", "/", "amqp"));
        var sender = new SenderLink(new Session(connection), "test", address);
        await Task.WhenAll(messages.Select(sender.SendAsync));
        await connection.CloseAsync();
    }
}
