namespace ClientSimulation;

/// <summary>A topic that loses its tail in each broker crash. The consumers must receive every record that replaces the tail.</summary>
internal sealed class TruncationWorkload(SimulatedCluster cluster) : Workload
{
    private readonly TopicHistory topic = new(cluster, "truncated") { LosesTail = true };

    private RecordingProducer Producer => field ??= new(cluster, cluster.NewHost("truncated-producer"));

    private TopicReaders[] Readers =>
        field ??= [new(cluster, topic), new(cluster, topic, GroupChoice.Pick("truncated", cluster.DiceOf("truncated")))];

    public override async Task StartAsync()
    {
        await topic.CreateAsync();
        await Task.WhenAll(Readers.Select(readers => readers.AddAsync()));
    }

    public override Task WorkAsync() => Task.WhenAll(Producer.SendRoundAsync(topic), Readers[1].RebalanceAsync());

    public override IEnumerable<string> Outstanding() => Readers.SelectMany(readers => readers.Missing(topic.Promised));

    public override Task StopAsync() => Task.WhenAll([Producer.CloseAsync(), .. Readers.Select(readers => readers.StopAsync())]);

    public override Task VerifyAsync() => topic.VerifyAsync();
}
