using ActorBroker.Testing;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Lag;

/// <summary>What <c>doctor</c> and the metrics say about a queue whose three messages are 20 minutes old.</summary>
[Trait("Category", "Slow")]
public sealed class QueueLagTests : IAsyncLifetime
{
    private readonly string metrics = $"127.0.0.1:{FreePorts.One()}";
    private TestKafka kafka = null!;
    private IConnection connection = null!;
    private IChannel channel = null!;

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(options => options.Config("metrics.listener", metrics).Amqp = true);
        connection = await new ConnectionFactory { Uri = kafka.AmqpAddress, ContinuationTimeout = Eventually.Deadline }
            .CreateConnectionAsync();
        channel = await connection.CreateChannelAsync(new(true, true));
        await channel.QueueDeclareAsync("jobs", durable: true, exclusive: false, autoDelete: false);
        await Task.WhenAll(PublishAsync(), PublishAsync(), PublishAsync());
    }

    public async Task DisposeAsync()
    {
        await connection.DisposeAsync();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task A_consumer_that_holds_every_message_is_stuck_until_it_acknowledges_them()
    {
        var last = await HoldAsync(3);

        kafka.Advance(TimeSpan.FromMinutes(20));

        await ExpectAsync("'jobs' in vhost '/' is 20 minutes behind, because its consumers hold 3 message(s), and have finished none");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Matches(@"actorbroker_queue_lag_seconds\{.*jobs.*\} 12\d\d\b", await http.GetStringAsync($"http://{metrics}/metrics"));
        await channel.BasicAckAsync(last, multiple: true);
        await Eventually.Holds(async () => !(await DiagnoseAsync()).Contains("jobs"));
    }

    [Theory]
    [InlineData(2, "its consumers have a backlog")]
    [InlineData(3, "a consumer has not acknowledged its oldest message")]
    public async Task Consumers_that_make_progress_are_not_stuck(int held, string expected)
    {
        var last = await HoldAsync(held);
        kafka.Advance(TimeSpan.FromMinutes(20));

        await channel.BasicAckAsync(last, multiple: false);

        await ExpectAsync(expected);
    }

    [Fact]
    public async Task A_queue_without_consumers_is_reported_only_while_it_grows()
    {
        kafka.Advance(TimeSpan.FromMinutes(20));
        Assert.DoesNotContain("jobs", await DiagnoseAsync());

        await PublishAsync();

        await ExpectAsync("it keeps growing and has no consumers");
    }

    private async Task<ulong> HoldAsync(int count)
    {
        var last = 0UL;
        for (var index = 0; index < count; index++)
        {
            last = (await channel.BasicGetAsync("jobs", autoAck: false))!.DeliveryTag;
        }

        await channel.MessageCountAsync("jobs");
        return last;
    }

    private Task ExpectAsync(string text)
    {
        var output = "";
        return Eventually.Holds(async () => (output = await DiagnoseAsync()).Contains(text), details: () => output);
    }

    private async Task PublishAsync() => await channel.BasicPublishAsync("", "jobs", "job"u8.ToArray());

    private async Task<string> DiagnoseAsync() => (await kafka.RunAsync("doctor")).Out;
}
