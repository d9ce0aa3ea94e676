using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>What partitions' leaders and groups' coordinators ask of the coordinator of a share partition's state.</summary>
public abstract record ShareStateRequest(RequestToken Token) : CoordinatorEvent.Request(Token)
{
    /// <summary>Begins the state, or begins it anew in a later epoch.</summary>
    /// <param name="StartOffset">Unknown: the partition's leader decides.</param>
    public sealed record Initialize(RequestToken Token, int StateEpoch, Offset StartOffset) : ShareStateRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    /// <summary>A new leader takes over: those before are refused from then on.</summary>
    public sealed record Read(RequestToken Token, LeaderEpoch LeaderEpoch) : ShareStateRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    /// <param name="StartOffset">Unknown: as before.</param>
    /// <param name="DeliveryCompleteCount">-1 from who does not know of it.</param>
    public sealed record Write(RequestToken Token, int StateEpoch, LeaderEpoch LeaderEpoch, Offset StartOffset, int DeliveryCompleteCount, IReadOnlyList<StateBatch> Batches) : ShareStateRequest(Token)
    {
        public override bool IsBoundedWrite => true;

        /// <inheritdoc cref="ShareState.Checkpoint"/>
        internal ReadOnlyMemory<byte> Checkpoint { get; init; }
    }

    public sealed record Delete(RequestToken Token) : ShareStateRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    /// <summary>For who looks from outside: changes nothing.</summary>
    public sealed record Summarize(RequestToken Token) : ShareStateRequest(Token)
    {
        internal override bool ReturnsPosition => true;
    }
}

/// <summary>The answer to a <see cref="ShareStateRequest"/>.</summary>
/// <param name="State">What a read found; null on an error, and when there is none.</param>
public sealed record ShareStateReply(CoordinatorError Error, ShareState? State = null);
