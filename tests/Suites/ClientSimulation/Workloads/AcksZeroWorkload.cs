namespace ClientSimulation;

/// <summary>Short-lived producers with <c>acks=0</c>. They may lose records only together with a connection.</summary>
internal sealed class AcksZeroWorkload(SimulatedCluster cluster) : Workload
{
    private readonly TopicHistory topic = new(cluster, "acks0");

    public override Task StartAsync() => topic.CreateAsync();

    public override async Task WorkAsync()
    {
        var host = cluster.NewHost("acks0-producer", HostFaults.Delays);
        var producer = new RecordingProducer(cluster, host, acks: Acks.None);
        List<SentRecord> records = [];
        for (var i = 0; i < 5; i++)
        {
            records.AddRange(await producer.SendAsync(topic));
        }

        await producer.CloseAsync();
        records.ForEach(record => record.MayBeMissing = host.LostConnection);
    }

    public override IEnumerable<string> Outstanding() => [];

    public override Task StopAsync() => Task.CompletedTask;

    public override Task VerifyAsync() => topic.VerifyAsync();
}
