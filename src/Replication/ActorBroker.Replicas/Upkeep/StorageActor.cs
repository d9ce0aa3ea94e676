using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Platform;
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
        Receive<Tick>(_ => OnTick());
        Receive<Settled>(OnSettled);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        ticks = time.TellEvery(Context, TickInterval, Tick.Instance);
        Context.ActorOf(ActorProps.Of(() => new CheckpointActor(logs, options)), "checkpoints");
        Task.Factory.StartNew(() => new Settled(logs.SettleRecovery()), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).PipeTo(Self);
    }

    protected override void PostStop() => ticks?.Cancel();

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Escalate);

    private void OnTick()
    {
        using var blocking = BlockingScope.Begin();
        logs.Tick(time.GetUtcNow().ToUnixTimeMilliseconds());
    }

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

    private sealed record Settled(int Logs);
}
