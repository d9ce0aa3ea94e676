using System.Collections.Concurrent;

namespace ActorBroker.Replicas.Upkeep;

/// <summary>
/// Runs tasks that block, one after the other, on a thread that begins with the first of them and stays. The shared pool of arrays keeps the last ones that were given back with the thread,
/// so a thread for each task would leave megabytes of garbage each time. Used by one actor.
/// </summary>
internal sealed class WorkerThread(string name) : TaskScheduler, IDisposable
{
    private BlockingCollection<Task>? tasks;

    /// <summary>The thread ends when it has done what it was given.</summary>
    public void Dispose() => tasks?.CompleteAdding();

    protected override void QueueTask(Task task)
    {
        if (tasks is null)
        {
            tasks = [];
            new Thread(Work) { IsBackground = true, Name = name }.Start();
        }

        tasks.Add(task);
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => tasks?.ToArray();

    private void Work()
    {
        foreach (var task in tasks!.GetConsumingEnumerable())
        {
            TryExecuteTask(task);
        }
    }
}
