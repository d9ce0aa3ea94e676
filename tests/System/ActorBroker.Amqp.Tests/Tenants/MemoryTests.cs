using ActorBroker.Amqp.Tests.Protocol;
using ActorBroker.Model.Budgets;
using RabbitMQ.Client;

namespace ActorBroker.Amqp.Tests.Tenants;

/// <summary>A node whose users share 26 MiB. The suite tests/Suites/Tenants checks the real memory of a container.</summary>
[Trait("Category", "Slow")]
public sealed class MemoryTests : IAsyncLifetime
{
    private const int MiB = 1 << 20;

    private readonly List<IConnection> connections = [];
    private AmqpCluster cluster = null!;
    private IChannel channel = null!;

    private MemoryBudget Budget => cluster.QueuesOf().Context.Memory;

    public async Task InitializeAsync()
    {
        cluster = await AmqpCluster.StartAsync(1, options => options.Config("limits.memory", "128MiB"));
        channel = await OpenAsync();
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(connections.Select(connection => connection.DisposeAsync().AsTask()));
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Messages_that_are_larger_than_the_users_share_pass_one_at_a_time()
    {
        var queue = await channel.DurableAsync();
        var publishers = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => OpenAsync()));
        var text = new string('m', 12 * MiB);

        await Task.WhenAll(publishers.Select(one => one.SendAsync(queue, text))).WaitAsync(Eventually.Deadline);
        var received = await (await channel.ConsumeAsync(queue, autoAck: true)).TakeAsync(publishers.Length);

        Assert.All(received, one => Assert.Equal(text.Length, one.Text.Length));
        Assert.NotEqual(0, Budget.Denials);
        await Eventually.Holds(() => Budget.BytesOf(MemoryUse.Publishes) + Budget.BytesOf(MemoryUse.Deliveries) == 0);
    }

    [Fact]
    public async Task A_transaction_has_the_same_limit_on_a_small_node()
    {
        var queue = await channel.DurableAsync();
        var transactional = await connections[0].CreateChannelAsync();
        await transactional.TxSelectAsync();
        for (var count = 0; count < 50; count++)
        {
            await transactional.BasicPublishAsync("", queue, new byte[1_000_000]);
        }

        await transactional.TxCommitAsync();
        Assert.Equal(50u, await channel.MessageCountAsync(queue));
    }

    [Fact]
    public async Task Consumers_that_do_not_read_hold_only_their_share_and_lose_nothing()
    {
        var queue = await channel.DurableAsync();
        var stalled = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => RawAmqpClient.OpenAsync(cluster)));
        foreach (var client in stalled)
        {
            client.Consume(queue, autoAck: false);
            await client.FlushAsync();
            await channel.SendAsync(queue, new('m', 8 * MiB));
        }

        await Eventually.Holds(() => cluster.Kafka.Nodes[0].ServiceProblems.Any(text => text.Contains("'deliveries' and is held back")));
        Assert.InRange(Budget.BytesOf(MemoryUse.Deliveries), MiB, 17 * MiB);
        Array.ForEach(stalled, client => client.Dispose());
        await (await channel.ConsumeAsync(queue, autoAck: true)).TakeAsync(stalled.Length);
    }

    [Fact]
    public async Task A_consumer_that_does_not_read_does_not_stop_its_users_other_queues()
    {
        var (stuck, healthy) = (await channel.DurableAsync(), await channel.DurableAsync());
        using var stalled = await RawAmqpClient.OpenAsync(cluster);
        stalled.Consume(stuck, autoAck: false);
        await stalled.FlushAsync();
        await channel.SendAsync(stuck, new('m', 10 * MiB));
        await Eventually.Holds(() => Budget.BytesOf(MemoryUse.Deliveries) >= 10 * MiB);

        var inbox = await channel.ConsumeAsync(healthy, autoAck: true);
        for (var index = 0; index < 3; index++)
        {
            await channel.SendAsync(healthy, new('m', 20_000));
        }

        Assert.All(await inbox.TakeAsync(3), one => Assert.Equal(20_000, one.Text.Length));
    }

    [Fact]
    public async Task Unacknowledged_deliveries_pause_until_they_are_settled()
    {
        const int count = 30_000;
        var queue = await channel.DurableAsync();
        await (await connections[0].CreateChannelAsync()).FillAsync(queue, count);
        await Eventually.Holds(async () => await channel.MessageCountAsync(queue) == count);

        var inbox = await channel.ConsumeAsync(queue);
        await Eventually.Holds(() => Budget.AccountOf("User:ANONYMOUS")[MemoryUse.Unacknowledged].IsHeldBack);
        Assert.InRange(await channel.MessageCountAsync(queue), 5000u, 25_000u);

        for (var taken = 0; taken < count; taken += 1000)
        {
            await channel.BasicAckAsync((await inbox.TakeAsync(1000))[^1].Tag, multiple: true);
        }

        await Eventually.Holds(() => Budget.BytesOf(MemoryUse.Unacknowledged) == 0);
    }

    [Fact]
    public async Task A_transient_backlog_goes_to_disk_with_the_default_settings()
    {
        var queue = await channel.TransientAsync();
        for (var index = 0; index < 30; index++)
        {
            await channel.SendAsync(queue, $"{index}".PadRight(MiB));
        }

        Assert.InRange(Budget.BytesOf(MemoryUse.Transient), MiB, 5 * MiB);
        var received = await (await channel.ConsumeAsync(queue, autoAck: true)).TakeAsync(30);
        Assert.Equal(Enumerable.Range(0, 30).Select(index => $"{index}"), received.Select(one => one.Text.TrimEnd()));
    }

    [Fact]
    public async Task Leaked_queues_are_refused_and_all_of_them_load_after_a_restart()
    {
        List<string> queues = [];
        var failure = await channel.FailureOfAsync(async () =>
        {
            while (queues.Count < 5000)
            {
                queues.Add(await channel.DurableAsync());
            }
        });

        Assert.Contains("limits.memory", failure.ReplyText);
        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();
        channel = await OpenAsync();
        await channel.SendAsync(queues[^1], "kept");
        Assert.Equal("kept", await channel.DrainAsync(queues[^1]));
    }

    private async Task<IChannel> OpenAsync()
    {
        var connection = await cluster.ConnectAsync();
        lock (connections)
        {
            connections.Add(connection);
        }

        return await connection.ConfirmingAsync();
    }
}
