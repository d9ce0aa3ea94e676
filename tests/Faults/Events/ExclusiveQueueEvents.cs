using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Fails node 1 while it holds an exclusive queue, to which a client of node 2 publishes. The first workload gets the
/// findings.
/// </summary>
internal static class ExclusiveQueueEvents
{
    /// <summary>Longer than queues.request-timeout.</summary>
    private static readonly TimeSpan PauseDuration = TimeSpan.FromSeconds(17);

    private static readonly byte[] Body = [1];

    /// <summary>The queue outlives the fencing of its node, and gets what was published meanwhile.</summary>
    [Event("pause-exclusive-queue")]
    public static Task PauseAsync(Run run, SecuredCluster cluster) => run.Steps.AwaitAsync("pause an exclusive queue", async () =>
    {
        await using var owner = await AmqpWorkload.ConnectAsync(cluster, 1, CancellationToken.None);
        await using var publisher = await AmqpWorkload.ConnectAsync(cluster, 2, CancellationToken.None);
        var channel = await owner.CreateChannelAsync();
        var publishing = await publisher.CreateChannelAsync();
        await channel.QueueDeclareAsync("patient");
        cluster.Nodes.Signal(1, "STOP");
        try
        {
            await cluster.AwaitHealthyAsync([2, 3]);
            await publishing.BasicPublishAsync("", "patient", Body);
            await Task.Delay(PauseDuration);
        }
        finally
        {
            cluster.Nodes.Signal(1, "CONT");
        }

        await cluster.AwaitHealthyAsync([1, 2, 3]);
        await publishing.BasicPublishAsync("", "patient", "later"u8.ToArray());
        BasicGetResult? first = null;
        await Nodes.Await("a message arrives", async () => (first = await channel.BasicGetAsync("patient", autoAck: true)) is not null);
        if (!first!.Body.Span.SequenceEqual(Body))
        {
            throw new AnomalyException("the exclusive queue has lost the message that was published during the pause");
        }
    });

    /// <summary>
    /// The queue's publishers keep their channels, get no confirm for a lost message, and can declare the name again.
    /// </summary>
    [Event("lose-exclusive-queue")]
    public static Task LoseAsync(Run run, SecuredCluster cluster) => run.Steps.AwaitAsync("lose an exclusive queue", async () =>
    {
        await using var owner = await AmqpWorkload.ConnectAsync(cluster, 1, CancellationToken.None);
        await using var publisher = await AmqpWorkload.ConnectAsync(cluster, 2, CancellationToken.None);
        await (await owner.CreateChannelAsync()).QueueDeclareAsync("brief");
        var plain = await publisher.CreateChannelAsync();
        var confirmed = await publisher.CreateChannelAsync(AmqpWorkload.Confirms);
        cluster.Nodes.Signal(1, "STOP");
        cluster.Nodes.Signal(1, "KILL");
        try
        {
            await plain.BasicPublishAsync("", "brief", Body);
            await confirmed.BasicPublishAsync("", "brief", mandatory: true, Body).AsTask().WaitAsync(run.Timeout);
            run.Workloads[0].History.Report("a message for a lost exclusive queue was confirmed");
        }
        catch (PublishException)
        {
            await plain.QueueDeclareAsync("brief");
        }
        finally
        {
            cluster.Nodes.Replace(1, run.Program);
        }
    });
}
