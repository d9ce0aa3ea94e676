using ActorBroker.Platform;

namespace ActorBroker.Services.Runtime;

/// <summary>Delays many actions with one timer, so that they share a wake-up. This class is thread-safe.</summary>
/// <remarks>The timer exists only while an action waits.</remarks>
internal sealed class SharedDelay(TimeProvider time, TimeSpan maxDelay)
{
    private readonly CountedLock gate = new();
    private readonly List<Action> waiting = [];
    private readonly List<Action> last = [];
    private ITimer? timer;

    /// <summary>Runs an action within the delay, on the timer's thread. The action must not throw.</summary>
    /// <param name="isLast">Whether the action may take long, and must therefore follow the others.</param>
    public void Add(Action action, bool isLast = false)
    {
        using (gate.Enter())
        {
            (isLast ? last : waiting).Add(action);
            timer ??= time.CreateTimer(_ => RunAll(), null, maxDelay, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Completes within the delay, on the timer's thread.</summary>
    public Task NextAsync(CancellationToken cancellation, bool isLast = false)
    {
        var due = new TaskCompletionSource();
        var result = due.Task.WaitAsync(cancellation);
        Add(due.SetResult, isLast);
        return result;
    }

    private void RunAll()
    {
        List<Action> due;
        using (gate.Enter())
        {
            due = [.. waiting, .. last];
            waiting.Clear();
            last.Clear();
            timer!.Dispose();
            timer = null;
        }

        due.ForEach(static action => action());
    }
}
