using ActorBroker.Controllers;
using ActorBroker.Coordinators;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Membership;
using ActorBroker.Metadata;
using ActorBroker.Replicas.Streams;

namespace ActorBroker.Node;

/// <summary>Gives a broker and its coordinators a <see cref="LeaderConfirmation"/> for the current voters.</summary>
internal static class LeaderConfirmations
{
    public static void FollowVoters(NodeParts node, NodeStart start, ClusterState cluster)
    {
        ClusterVoters.Of(start.System).Changed += Renew;
        Renew();

        void Renew()
        {
            lock (start)
            {
                ConfirmLeadersOf(node, start, cluster);
            }
        }
    }

    private static void ConfirmLeadersOf(NodeParts node, NodeStart start, ClusterState cluster)
    {
        var peers = new ImagePeers(cluster);
        var voters = start.Voters.Select(Func<Task<long?>> (voter) => () => !ClusterVoters.HasAddress(voter)
            ? Task.FromResult<long?>(null)
            : ImageVersionQuery.AskAsync(
                start.System, NodeAddresses.Create("akka.tcp", ClusterHocon.SystemName, voter.Address.Host, voter.Address.Port)));
        node.Broker.Leaders = node.Groups.Leaders = node.Shares.States.Coordinators.Leaders = new LeaderConfirmation(
            node.Broker.NodeId, cluster, peer => ImageVersionQuery.AskAsync(start.System, peers.AddressOf(peer)), voters, start.Time);
    }
}
