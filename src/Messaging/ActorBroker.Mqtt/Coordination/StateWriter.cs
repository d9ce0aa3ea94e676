using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Runs the coordinator's decisions in order, stores them together, and only then lets anyone see their results.</summary>
/// <remarks>No decision runs while a batch is being written, so each batch is an atomic step from the stored state.</remarks>
internal sealed class StateWriter(EngineContext context, IStateLog log)
{
    private const int BatchBytes = 2 << 20;
    private const int BackgroundBytes = 512 << 10;

    private readonly Queue<Action> decisions = [];
    private readonly Queue<Action> background = [];
    private List<Action> results = [];
    private bool isStopped;

    /// <summary>Gets the records of the decisions that are running.</summary>
    public StateChanges Changes { get; private set; } = new();

    public bool IsStopped => isStopped || !log.IsLeader;

    /// <summary>Gets the unexpected exception that has stopped the coordinator, if any.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Gets when the append in progress started; null if there is none.</summary>
    public long? WritingSinceMs { get; private set; }

    /// <summary>Gets or sets the last decision of each batch that has records.</summary>
    public Action? Completing { get; set; }

    /// <summary>Gets the number of batches with records so far.</summary>
    public long Batches { get; private set; }

    public void Decide(Action decision) => decisions.Enqueue(decision);

    /// <summary>Queues a decision that no client waits for.</summary>
    public void DecideLater(Action decision) => background.Enqueue(decision);

    /// <summary>Completes when a decision is stored, and never if the coordinator stops before.</summary>
    public Task DecideAsync(Action decision)
    {
        var stored = EngineContext.NewSignal();
        Decide(() =>
        {
            decision();
            OnceStored(stored.SetResult);
        });
        return stored.Task;
    }

    /// <summary>Runs an action when the current decision is stored.</summary>
    public void OnceStored(Action result) => results.Add(result);

    public void Reply(INodeChannel channel, NodeMessage message) => OnceStored(() => channel.Send(message));

    public void Stop() => isStopped = true;

    /// <summary>Observes the coordinator's background work, such as a session's will.</summary>
    public void Run(Task work) => context.Run(work, Fail);

    /// <summary>Stops only the coordinator. Its successor loads the stored state, and no client loses its connection.</summary>
    public void Fail(Exception error)
    {
        MqttTrace.CoordinatorFailed(context.Logger, context.Options.SessionTopic, error);
        Failure ??= error;
        Stop();
    }

    /// <exception cref="IOException">A batch may not be stored, so that the state in memory is void.</exception>
    public async Task RunAsync()
    {
        Func<bool> hasWork = () => decisions.Count + background.Count > 0 || IsStopped;
        while (await context.UntilAsync(hasWork) && !IsStopped)
        {
            while ((Changes.Bytes < BatchBytes && decisions.TryDequeue(out var next))
                || (Changes.Bytes < BackgroundBytes && background.TryDequeue(out next)))
            {
                next();
            }

            if (Changes.Records.Count > 0)
            {
                Batches++;
                Completing?.Invoke();
            }

            var (records, done) = (Changes.Records, results);
            (Changes, results, WritingSinceMs) = (new(), [], context.UptimeMs);
            await (records.Count > 0 ? log.AppendAsync(records) : Task.CompletedTask);
            WritingSinceMs = null;
            done.ForEach(static result => result());
        }
    }
}
