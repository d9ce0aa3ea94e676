namespace ClientSimulation;

/// <summary>Long-lived and short-lived idempotent producers, a consumer with assigned partitions, and a group that rebalances.</summary>
internal sealed class IdempotentWorkload(SimulatedCluster cluster) : Workload
{
    private readonly TopicHistory topic = new(cluster, "plain");
    private readonly Dice dice = cluster.DiceOf("plain");

    private RecordingProducer Producer =>
        field ??= new(cluster, cluster.NewHost("plain-producer")) { OversizedRate = dice.Pick(0, 0.04, 0.2) };

    private TopicReaders Consumer => field ??= new(cluster, topic);

    private TopicReaders Group => field ??= new(cluster, topic, GroupChoice.Pick("readers", dice));

    public override async Task StartAsync()
    {
        await topic.CreateAsync();
        await Task.WhenAll(Consumer.AddAsync(), Group.AddAsync());
    }

    public override Task WorkAsync() => Task.WhenAll(Producer.SendRoundAsync(topic), SendAndCloseAsync(), Group.RebalanceAsync());

    public override IEnumerable<string> Outstanding() => Consumer.Missing(topic.Promised).Concat(Group.Missing(topic.Promised));

    public override IEnumerable<string> DenyReads() => Consumer.Deny();

    public override Task StopAsync() => Task.WhenAll(Producer.CloseAsync(), Consumer.StopAsync(), Group.StopAsync());

    public override async Task VerifyAsync()
    {
        var log = await topic.VerifyAsync();
        Consumer.Verify(log);
        Group.Verify(log);
    }

    private async Task SendAndCloseAsync()
    {
        if (dice.Chance(0.3))
        {
            var producer = new RecordingProducer(cluster, cluster.NewHost("plain-job"));
            await producer.SendAsync(topic);
            await producer.CloseAsync();
        }
    }
}
