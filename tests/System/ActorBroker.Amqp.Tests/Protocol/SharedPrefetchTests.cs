using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using RabbitMQ.Client;

namespace ActorBroker.Amqp.Tests.Protocol;

[Collection(nameof(AmqpClusters))]
public sealed class SharedPrefetchTests(AmqpClusters clusters)
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("py-amqp", "quorum", false)]
    [InlineData("other", "classic", true)]
    public async Task A_worker_holds_only_its_prefetch_of_several_queues_and_serves_each(string product, string type, bool isGlobal)
    {
        var factory = clusters.Three.CreateFactory();
        factory.ClientProperties["product"] = product;
        await using var connection = await factory.CreateConnectionAsync();
        var (channel, worker) = (await connection.ConfirmingAsync(), await connection.CreateChannelAsync());
        var inbox = new Inbox(worker);
        var queues = new string[3];
        await worker.BasicQosAsync(0, 1, isGlobal);
        for (var index = 0; index < queues.Length; index++)
        {
            queues[index] = await channel.DurableAsync(("x-queue-type", type));
            await worker.BasicConsumeAsync(queues[index], autoAck: false, inbox);
        }

        await Task.WhenAll(from number in Enumerable.Range(0, 9) from queue in queues select channel.SendAsync(queue, $"{queue} {number}"));
        List<Received> received = [];
        while (received.Count < 27)
        {
            received.Add(await inbox.NextAsync());
            await Eventually.Holds(async () => received.Count > 4
                || (await Task.WhenAll(queues.Select(queue => channel.MessageCountAsync(queue)))).Sum(one => one) == 27 - received.Count);
            await worker.BasicAckAsync(received[^1].Tag, multiple: false);
        }

        Assert.DoesNotContain(received, one => one.IsRedelivered);
        Assert.All(queues, queue => Assert.Equal(
            "012345678", string.Concat(received.Where(one => one.Text[..^2] == queue).Select(one => one.Text[^1]))));
        Assert.Equal(3, received.Take(9).DistinctBy(one => one.Text[..^2]).Count());
    }

    [Fact]
    public async Task A_kombu_handler_that_holds_a_job_still_gets_its_reply()
    {
        var factory = clusters.Single.CreateFactory();
        factory.ClientProperties["product"] = "py-amqp";
        await using var connection = await factory.CreateConnectionAsync();
        var channel = await connection.ConfirmingAsync();
        await channel.BasicQosAsync(0, 1, global: false);

        foreach (var queue in (string[])[await channel.TransientAsync(), await channel.QueueDeclareAsync()])
        {
            await channel.SendAsync(queue, queue);
            Assert.Equal(queue, (await (await channel.ConsumeAsync(queue)).NextAsync()).Text);
        }
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task On_queues_of_the_last_release_only_Celery_shares_its_prefetch(bool isCelery, uint waiting)
    {
        var factory = clusters.Single.CreateFactory();
        factory.ClientProperties["product"] = "py-amqp";
        await using var connection = await factory.CreateConnectionAsync();
        var channel = await connection.ConfirmingAsync();
        var (service, inbox) = (clusters.Single.QueuesOf(0), new Inbox(channel));
        string[] queues = [AmqpCluster.UniqueName(), AmqpCluster.UniqueName()];
        var task = new BasicProperties { Headers = new Dictionary<string, object?> { ["lang"] = "py", ["task"] = "shop.mail" } };
        await channel.BasicQosAsync(0, 1, global: false);
        foreach (var queue in queues)
        {
            await service.Topology.ChangeAsync(
                new(new QueueDefinition(new("/", queue), Guid.NewGuid(), false, false, FieldTable.Empty, Home: service.Home)));
            await channel.BasicPublishAsync("", queue, mandatory: true, isCelery ? task : new(), new byte[1]);
            await channel.BasicConsumeAsync(queue, autoAck: false, inbox);
            if (!isCelery || queue == queues[0])
            {
                await inbox.NextAsync();
            }
        }

        await Task.Delay(100);
        await Eventually.Holds(async () => await channel.MessageCountAsync(queues[1]) == waiting);
    }
}
