using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>Restores the active and standby tasks of one stream thread, which meanwhile runs its other tasks.</summary>
internal sealed class RestoreThread : IDisposable
{
    private const int MaxSleepMs = 1000;

    private readonly StreamsInstance instance;
    private readonly Action onRestored;
    private readonly ThreadSignal signal = new();
    private readonly KafkaConsumer consumer;
    private readonly ConcurrentDictionary<StreamTaskId, TaskRestoration> restoring = [];
    private readonly ConcurrentDictionary<StreamTaskId, TaskRestoration> restored = [];

    /// <summary>Held while this thread uses a task's state.</summary>
    private readonly Lock gate = new();
    private readonly Task thread;
    private volatile bool isDisposed;

    public RestoreThread(StreamsInstance instance, int number, Action onRestored)
    {
        (this.instance, this.onRestored) = (instance, onRestored);
        consumer = instance.Settings.CreateConsumer(AutoOffsetReset.None, readCommitted: true, signal.Set);
        thread = instance.StartThread($"restore-{number}", Run);
    }

    public void Add(LocalTask task, bool isActive)
    {
        restoring[task.Id] = new TaskRestoration(instance, consumer, task, isActive, signal.Set);
        signal.Set();
    }

    /// <summary>Returns a task's state to the caller, whether or not it is restored.</summary>
    public void Remove(StreamTaskId id)
    {
        lock (gate)
        {
            restored.TryRemove(id, out _);
            restoring.TryRemove(id, out var restoration);
            restoration?.Dispose();
        }
    }

    public TaskRestoration? TakeRestored(StreamTaskId id) => restored.TryRemove(id, out var restoration) ? restoration : null;

    public void Dispose()
    {
        isDisposed = true;
        signal.Set();
        thread.Block();
        restoring.Keys.ToList().ForEach(Remove);
        consumer.DisposeAsync().Block();
    }

    private void Run()
    {
        while (!isDisposed)
        {
            // Standby tasks yield to the active tasks, which are unavailable until they are restored.
            if (!StepAll(isActive: true) && !StepAll(isActive: false))
            {
                signal.Wait(MaxSleepMs);
            }
        }
    }

    private bool StepAll(bool isActive)
    {
        var hasMoved = false;
        foreach (var (id, _) in restoring)
        {
            lock (gate)
            {
                hasMoved |= restoring.TryGetValue(id, out var restoration) && restoration.IsActive == isActive && Step(restoration);
            }
        }

        return hasMoved;
    }

    private bool Step(TaskRestoration restoration)
    {
        var task = restoration.Local;
        try
        {
            var hasMoved = restoration.Step();
            if (restoration.IsComplete)
            {
                Remove(task.Id);
                restored[task.Id] = restoration;
                onRestored();
            }

            return hasMoved;
        }
        catch (Exception error) when (
            error is CorruptStateException or LogTruncationException
                or KafkaException { Error: ErrorCode.OffsetOutOfRange or ErrorCode.UnknownTopicId })
        {
            Remove(task.Id);
            task.Rebuild(error.Message);
            Add(task, restoration.IsActive);
            return true;
        }
    }
}
