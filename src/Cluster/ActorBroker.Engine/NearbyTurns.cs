using ActorBroker.Links;
using ActorBroker.Platform;

namespace ActorBroker.Engine;

/// <summary>The calling thread's <see cref="WorkChain.Replicas"/>, as the round of a link.</summary>
public sealed class NearbyTurns : ILinkRound
{
    /// <summary>Gets an instance, which acts on the thread that calls it.</summary>
    public static NearbyTurns OfThread { get; } = new();

    /// <summary>Starts collecting mailbox runs on the calling thread, which must hold no lock.</summary>
    public void Begin() => WorkChain.Replicas.TryOpen();

    /// <summary>Executes the collected runs.</summary>
    public void End() => WorkChain.Replicas.Close();
}
