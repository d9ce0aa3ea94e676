using ActorBroker.Model;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Coordination;

/// <summary>Names a request that waits for its reply; each one gets exactly one.</summary>
public readonly record struct RequestToken(long Value);

/// <summary>Something that happens to what a coordinator keeps. Each kind adds its requests.</summary>
public abstract record CoordinatorEvent
{
    /// <summary>A request that gets one reply.</summary>
    public abstract record Request(RequestToken Token) : CoordinatorEvent
    {
        /// <summary>Waits for nothing but its write, so that the client hears within the write timeout, if only that it is not known to be stored.</summary>
        public virtual bool IsBoundedWrite => false;

        /// <summary>A read that must show every write which was acknowledged before it, also by a coordinator that has taken over unnoticed.</summary>
        public virtual bool MustBeCurrent => false;

        /// <summary>Gets whether a client may continue from the response, so that a replaced coordinator must not give it.</summary>
        internal virtual bool ReturnsPosition => false;

        /// <summary>Gets the client of a request that may create its id. The node's own requests have none, and are never denied.</summary>
        internal Creator? Creator { get; init; }
    }

    /// <summary>A write ended. Those that succeed do so in the order in which they were asked for.</summary>
    public sealed record WriteCompleted(long WriteId, WriteOutcome Outcome) : CoordinatorEvent;

    /// <summary>The time of the wake-up that was asked for has come.</summary>
    public sealed record Tick : CoordinatorEvent;

    /// <summary>Every record of the log was applied; what is not durable begins.</summary>
    public sealed record Loaded : CoordinatorEvent;

    /// <summary>Periodic: drop what has outlived its retention.</summary>
    public sealed record Sweep : CoordinatorEvent;

    /// <summary>A producer's transaction ended: its records count from now on, or never will. The marker that says so is committed.</summary>
    public sealed record TransactionEnded(ProducerId Producer, bool IsCommit) : CoordinatorEvent;

    public sealed record TopicsDeleted(IReadOnlySet<string> Topics) : CoordinatorEvent;

    /// <summary>Topics no longer have these names, because they were hidden at their deletion or have returned.</summary>
    internal sealed record TopicsRenamed(IReadOnlySet<string> Topics) : CoordinatorEvent;

    /// <summary>The id's records are the oldest of a log that is not compacted. Writing its state again lets the log shrink.</summary>
    internal sealed record Rewrite : CoordinatorEvent;

    /// <summary>This node stops coordinating: everybody who waits is sent to the new coordinator.</summary>
    public sealed record Unload : CoordinatorEvent;
}
