using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>What is known of a replica over restarts of its actor.</summary>
internal sealed class RestartState
{
    private readonly Queue<MonotonicTime> failures = new();

    /// <summary>Null until the replica manager has said what the replica is.</summary>
    public Partition? Partition { get; private set; }

    /// <summary>What the shard is told by an entity that wants to be stopped.</summary>
    public required object Passivate { get; init; }

    public IActorRef Manager { get; private set; } = ActorRefs.Nobody;

    /// <summary>The partition as the controller has changed it last.</summary>
    public PartitionImage Image { get; private set; } = null!;

    /// <inheritdoc cref="PartitionStanding.Mirror"/>
    public MirrorAssignment? Mirror { get; private set; }

    /// <summary>The partition and its leadership, which the next actor goes on with.</summary>
    public LeaderMemory Leadership { get; private set; } = null!;

    /// <summary>The partition and the brokers that hold it. A leader that started again may be ahead of the image.</summary>
    public PartitionState State => Leadership.State;

    /// <summary>Whether what is in memory of the log is not to be believed.</summary>
    public bool IsLogInDoubt { get; set; }

    /// <summary>Gets or sets the log end offset at which the replica last crashed.</summary>
    public Offset EndBeforeCrash { get; set; }

    /// <summary>Gets or sets the offset from which the log must be copied from the leader again; null if it is intact.</summary>
    public Offset? CopyFrom { get; set; }

    public void Begin(Partition partition, PartitionState state, IActorRef manager)
    {
        (Partition, Image, Leadership, Manager) = (partition, partition.Standing.Image, new LeaderMemory(state), manager);
        Mirror = partition.Standing.Mirror;

        // No earlier process can have acknowledged records for a replica that was assigned while this one ran.
        Leadership.IsLogConfirmed = partition.IsNew;
    }

    /// <returns>False when a newer change was known already.</returns>
    public bool TryAssign(PartitionImage image, PartitionState state, MirrorAssignment? mirror)
    {
        if (image.Epoch.Value < Image.Epoch.Value)
        {
            return false;
        }

        (Image, Mirror) = (image, mirror);
        Leadership.Take(state);
        return true;
    }

    /// <summary>Counts a failure.</summary>
    /// <returns>The pause before the restart; null when there were too many.</returns>
    public TimeSpan? PauseAfterFailure(MonotonicTime now, ReplicaRestarts rule)
    {
        while (failures.TryPeek(out var first) && now - first > rule.Window.TotalMilliseconds)
        {
            failures.Dequeue();
        }

        failures.Enqueue(now);
        return failures.Count > rule.Limit ? null : rule.PauseAfter(failures.Count);
    }
}
