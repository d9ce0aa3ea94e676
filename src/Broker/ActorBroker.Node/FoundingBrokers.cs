using ActorBroker.Engine;
using ActorBroker.Metadata;
using Akka.Cluster;

namespace ActorBroker.Node;

/// <summary>Keeps the first broker of a new cluster from creating topics with one replica while the others are registering.</summary>
internal static class FoundingBrokers
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    public static Task WaitAsync(NodeStart start, ClusterState cluster)
    {
        if (!cluster.Image.Topics.IsEmpty)
        {
            return Task.CompletedTask;
        }

        // A voter that has not joined yet may be a broker too.
        var members = Cluster.Get(start.System).State.Members;
        var absent = start.Options.Cluster.Voters.Count - members.Count(static member => member.HasRole(ClusterMembers.ControllerRole));
        var expected = members.Count(static member => member.HasRole(ClusterMembers.BrokerRole)) + Math.Max(absent, 0);
        return expected >= ReplicationDefaults.Replicas
            ? cluster.WhenAsync(static image => !ReplicationDefaults.IsPending(image), MaxWait, start.Time)
            : ClusterDefaults.HasProfile(cluster.Image) && start.Options.Cluster.Voters.Count > 1
                ? cluster.WhenAsync(image => image.Brokers.Count >= expected, MaxWait, start.Time)
                : Task.CompletedTask;
    }
}
