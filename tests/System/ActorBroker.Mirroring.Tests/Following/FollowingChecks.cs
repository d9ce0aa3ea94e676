using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Testing;

namespace ActorBroker.Mirroring.Tests.Following;

internal static class FollowingChecks
{
    public static Task WarnsAsync(this LinkedClusters clusters, string text)
    {
        var warnings = "";
        return Eventually.Holds(
            async () =>
            {
                warnings = string.Join('\n', (await clusters.Target.Admin.Links.DescribeAsync(LinkedClusters.Link))[0].Warnings);
                return warnings.Contains(text, StringComparison.Ordinal);
            },
            text, () => warnings);
    }

    public static Task HasMirrorAsync(this LinkedClusters clusters, string topic) =>
        Eventually.Holds(() => clusters.Image.FindMirror(topic) is not null, $"{topic} is a mirror");

    public static Task PromoteTopicsAsync(this LinkedClusters clusters, string? topics = null)
    {
        var request = new ClusterLinkRequest(LinkedClusters.Link) { Topics = topics, WaitMs = 1000 };
        return Eventually.Holds(
            async () => (await clusters.Target.Admin.Links.ChangeAsync(ClusterLinkAction.Promote, request)).Pending is []);
    }

    public static async Task AddTopicAsync(this TestKafka cluster, string topic) =>
        (await cluster.Admin.CreateTopicsAsync([new(topic, 1)]))[0].ThrowIfFailed();
}
