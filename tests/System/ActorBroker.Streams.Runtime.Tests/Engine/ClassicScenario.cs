using System.Net;
using ActorBroker.Client;

namespace ActorBroker.Streams.Runtime.Tests;

/// <summary>An application whose instances use the classic group protocol.</summary>
public abstract class ClassicScenario(RuntimeCluster cluster) : RuntimeScenario(cluster)
{
    protected static Action<StreamsOptions> At(int port) => options => options.Endpoint = new DnsEndPoint("127.0.0.1", port);

    protected Task<StreamsApplication> StartClassicAsync(Action<StreamBuilder> build, Action<StreamsOptions>? configure = null) =>
        StartAsync(build, options =>
        {
            options.ClientProperties["group.protocol"] = "classic";
            options.ClientProperties["heartbeat.interval.ms"] = "50";
            configure?.Invoke(options);
        });

    protected async Task<GroupDescription> DescribeAsync() => (await Kafka.Admin.DescribeGroupsAsync([Id]))[0];

    protected Task LoggedAsync(string text) => UntilAsync(() => Log.Any(line => line.Text.Contains(text)), $"the log has \"{text}\"");

    protected Task SendToBothAsync(string value) =>
        Task.WhenAll(SendAsync("0", value, partition: 0), SendAsync("1", value, partition: 1));
}
