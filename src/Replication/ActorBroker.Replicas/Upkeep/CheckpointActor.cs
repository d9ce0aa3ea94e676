using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Platform;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Replicas.Upkeep;

/// <summary>
/// Writes the periodic checkpoints. They sync, so a hung disk blocks this actor, but not the interval flushes and deletions of its
/// parent. Supervision: failures go to the parent.
/// </summary>
internal sealed class CheckpointActor : HandlerActor, IWithTimers
{
    private readonly LogManager logs;
    private readonly StorageOptions options;

    public CheckpointActor(LogManager logs, StorageOptions options)
    {
        this.logs = logs;
        this.options = options;
        Receive<Checkpoint>(OnCheckpoint);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Schedule(new Checkpoint(logs.WriteRecoveryPoints, options.RecoveryPointCheckpointIntervalMs));
        Schedule(new Checkpoint(logs.WriteLogStartOffsets, options.StartOffsetCheckpointIntervalMs));
        Schedule(new Checkpoint(logs.WriteHighWatermarks, options.HighWatermarkCheckpointIntervalMs));
    }

    private void OnCheckpoint(Checkpoint checkpoint)
    {
        // Scheduled one at a time, so that no backlog grows during a hang.
        Schedule(checkpoint);
        using var blocking = BlockingScope.Begin();
        checkpoint.Write();
    }

    private void Schedule(Checkpoint checkpoint) =>
        Timers.StartSingleTimer(checkpoint, checkpoint, DurationLimit.ToTimeSpan(checkpoint.IntervalMs));

    private sealed record Checkpoint(Action Write, long IntervalMs);
}
