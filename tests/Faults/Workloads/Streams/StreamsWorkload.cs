using System.Buffers.Binary;
using ActorBroker.Client;
using ActorBroker.Streams;

namespace ActorBroker.FaultHarness;

/// <summary>An exactly-once Streams application that counts by key. It runs in this process, with this checkout's library.</summary>
internal sealed class StreamsWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "streams")
{
    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { IsStoredLater = true };

    protected override string InputTopic => "streams-input";

    public override Task CreateAsync() => Task.WhenAll(base.CreateAsync(), CreateTopicAsync(InputTopic));

    public override Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(base.RunAsync(stop), SuperviseAsync("application", () => ProcessAsync(stop), Interval, stop));

    protected override string IdOf(ConsumeResult record) => record.KeyText!;

    protected override void OnDelivered(ConsumeResult record) =>
        History.Expect(BinaryPrimitives.ReadInt64BigEndian(record.Value!.Value.Span) == 1, $"{IdOf(record)} was counted more than once");

    private async Task ProcessAsync(CancellationToken stop)
    {
        var builder = new StreamBuilder();
        builder.Stream<string, string>(InputTopic).GroupByKey().Count("counts").ToStream().To(Name);
        var options = new StreamsOptions
        {
            ApplicationId = Name,
            BootstrapServers = Cluster.Nodes.Bootstrap,
            Guarantee = ProcessingGuarantee.ExactlyOnce,
            CommitInterval = Interval,
        };
        foreach (var property in Cluster.ClientProperties.Where(static property => property.Key != "bootstrap.servers"))
        {
            options.ClientProperties.Add(property);
        }

        await using var application = new StreamsApplication(builder.Build(), options);
        await application.RunAsync(stop);
    }
}
