namespace ActorBroker.Streams;

/// <summary>Processors and stores are synchronous and may block, so they run on dedicated threads that wait for the client.</summary>
internal static class Blocking
{
    public static void Block(this Task task) => task.GetAwaiter().GetResult();

    public static T Block<T>(this Task<T> task) => task.GetAwaiter().GetResult();

    public static void Block(this ValueTask task) => task.AsTask().Block();

    public static Task RunOnThread(string name, Action run) => Task.Factory.StartNew(
        () =>
        {
            Thread.CurrentThread.Name = name;
            System.Diagnostics.Activity.Current = null;
            run();
        },
        CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
        TaskScheduler.Default);
}

/// <summary>Wakes one thread. Unlike an event, it can be set by callbacks that outlive the thread.</summary>
internal sealed class ThreadSignal
{
    private readonly object gate = new();
    private bool isSet;

    public void Set()
    {
        lock (gate)
        {
            isSet = true;
            Monitor.Pulse(gate);
        }
    }

    public void Wait(int timeoutMs)
    {
        lock (gate)
        {
            if (!isSet)
            {
                Monitor.Wait(gate, timeoutMs);
            }

            isSet = false;
        }
    }
}
