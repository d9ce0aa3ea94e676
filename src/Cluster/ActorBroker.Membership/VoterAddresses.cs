using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model.Options;
using Akka.Actor;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership;

/// <summary>One actor's view of <see cref="ClusterVoters"/> as Akka.NET addresses.</summary>
internal sealed class VoterAddresses(AkkaCluster cluster, IEnumerable<Address> configured)
{
    private readonly ClusterVoters source = ClusterVoters.Of(cluster.System);
    private IReadOnlyList<VoterOptions>? seen;

    public ImmutableArray<Address> All { get; private set; } = [.. configured];

    /// <summary>Returns whether a message can be sent to a voter's address. See <see cref="ClusterVoters.WithoutAddress"/>.</summary>
    public static bool IsKnown(Address voter) => voter.Port != 0;

    /// <summary>Adopts the current voters, and returns whether they have changed.</summary>
    public bool Refresh()
    {
        if (source.Current is not { } current || ReferenceEquals(current, seen))
        {
            return false;
        }

        (seen, All) = (current, [.. current.Select(voter => cluster.SelfAddress.PeerAt(voter.Address))]);
        return true;
    }
}
