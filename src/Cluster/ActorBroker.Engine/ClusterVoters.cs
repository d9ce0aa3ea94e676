using System.Runtime.CompilerServices;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Akka.Actor;

namespace ActorBroker.Engine;

/// <summary>The voters of the metadata quorum, as far as a node knows them. It has one writer, and any thread may read it.</summary>
internal sealed class ClusterVoters
{
    private static readonly ConditionalWeakTable<ActorSystem, ClusterVoters> BySystem = [];

    /// <summary>Occurs on the writer's thread. A handler must be short and must not throw.</summary>
    public event Action? Changed;

    /// <summary>Gets or sets the voters by ascending id. Until they are set, the configured voters apply.</summary>
    public IReadOnlyList<VoterOptions>? Current
    {
        get => Volatile.Read(ref field);
        set
        {
            Volatile.Write(ref field, value);
            Changed?.Invoke();
        }
    }

    public static ClusterVoters Of(ActorSystem system) => BySystem.GetValue(system, static _ => new());

    /// <summary>Returns a voter whose address this node has never learned. It counts toward the size of a majority all the same.</summary>
    public static VoterOptions WithoutAddress(NodeId id) => new(id, new HostPort($"voter-{id}.invalid", 0));

    public static bool HasAddress(VoterOptions voter) => voter.Address.Port != 0;
}
