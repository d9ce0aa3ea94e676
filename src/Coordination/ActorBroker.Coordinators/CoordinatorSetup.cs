using ActorBroker.Coordination;
using ActorBroker.InternalTopics;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>All that the shell has to know of a kind: where its records are, who decides, and how records are read and written.</summary>
/// <param name="Topic">The internal topic. The leader of an id's partition coordinates it.</param>
public sealed record CoordinatorSetup<TRecord, TReply>(string Topic, CoordinatorKind<TRecord, TReply> Kind, CoordinatorCodec<TRecord> Codec)
    where TRecord : class
    where TReply : class
{
    /// <summary>Who does the tasks of the cores, in which epoch of the coordinator, and who hears what comes of it; null for a kind without tasks.</summary>
    public Action<CoordinatorTask, LeaderEpoch, IActorRef>? Tasks { get; init; }

    /// <summary>How long a client waits to hear of its write.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How often <see cref="CoordinatorEvent.Sweep"/> is stepped.</summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How often it is looked which cores are at rest (<see cref="CoordinatorCore{TRecord, TReply}.AtRest"/>) and had nothing to do since the last look: they need no actor until then. Null for a kind that never
    /// rests.</summary>
    public TimeSpan? RestInterval { get; init; }

    /// <summary>How often records are deleted that no id needs any more; null for a topic that is compacted.</summary>
    public TimeSpan? PruneInterval { get; init; }

    /// <summary>Bytes of the log that the loads of a node read at once, together. A larger batch is still read whole.</summary>
    public int LoadBufferBytes { get; init; } = 5 * 1024 * 1024;

    /// <summary>The pause after a load that failed; doubles with each further one.</summary>
    public TimeSpan LoadRetryPause { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest such pause.</summary>
    public TimeSpan LoadRetryMaxPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets the dispatcher of the coordinators' and the cores' actors; null for the default one.</summary>
    internal string? Dispatcher { get; init; }

    internal CoordinatorMemory Memory { get; init; } = new(MemoryUse.Groups);

    internal Backoff LoadBackoff => new((long)LoadRetryPause.TotalMilliseconds, (long)LoadRetryMaxPause.TotalMilliseconds);

    internal Props WithDispatcher(Props props) => Dispatcher is null ? props : props.WithDispatcher(Dispatcher);
}
