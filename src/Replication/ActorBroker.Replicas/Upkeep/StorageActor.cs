using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Replicas.Upkeep;

/// <summary>
/// Does the storage's regular work off the replicas' way: interval flushes, delayed deletions, checkpoints, each by one timer for all logs. After a start
/// that had to recover logs, it first makes durable what was verified.
/// Supervision: restarted; what one round did not do the next one does.
/// </summary>
public sealed class StorageActor : HandlerActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly LogManager logs;
    private readonly StorageOptions options;
    private readonly TimeProvider time;
    private ICancelable? ticks;

    public StorageActor(LogManager logs, StorageOptions options, TimeProvider time)
    {
        this.logs = logs;
        this.options = options;
        this.time = time;
        Receive<Tick>(_ => logs.Tick(time.GetUtcNow().ToUnixTimeMilliseconds()));
        Receive<Checkpoint>(checkpoint => checkpoint.Write(logs));
        Receive<Settled>(OnSettled);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        ticks = time.TellEvery(Context, TickInterval, Tick.Instance);
        Repeat(new Checkpoint(static logs => logs.WriteRecoveryPoints()), "recovery-points", options.RecoveryPointCheckpointIntervalMs);
        Repeat(new Checkpoint(static logs => logs.WriteLogStartOffsets()), "log-start-offsets", options.StartOffsetCheckpointIntervalMs);
        Repeat(new Checkpoint(static logs => logs.WriteHighWatermarks()), "high-watermarks", options.HighWatermarkCheckpointIntervalMs);
        Task.Factory.StartNew(() => new Settled(logs.SettleRecovery()), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).PipeTo(Self);
    }

    protected override void PostStop() => ticks?.Cancel();

    private void Repeat(Checkpoint checkpoint, string name, long intervalMs) =>
        Timers.StartPeriodicTimer(name, checkpoint, DurationLimit.ToTimeSpan(intervalMs));

    private static void OnSettled(Settled settled)
    {
        if (settled.Logs > 0)
        {
            ReplicaTrace.RecoverySynced(ActorLogger.Of(Context), settled.Logs);
        }
    }

    internal sealed record Tick
    {
        public static Tick Instance { get; } = new();
    }

    private sealed record Checkpoint(Action<LogManager> Write);

    private sealed record Settled(int Logs);
}
