using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Integrity;

/// <summary>
/// Takes a lock behind which the application's writes queue. The attempts start short, and each is followed by a backoff of nine times
/// its length, so writes wait for at most a tenth of the time.
/// </summary>
/// <param name="maxWaitMs">The longest attempt.</param>
internal sealed class BoundedLock(SourceTaskContext task, TimeProvider time, int maxWaitMs)
{
    private const int FirstWaitMs = 1000;
    private const int BackoffFactor = 9;

    /// <param name="subject">What the lock is for, as the status shows it.</param>
    /// <param name="alternative">Completes the advice "End it, or".</param>
    /// <param name="attempt">Receives the timeout in milliseconds, and returns false if it has expired.</param>
    public async Task AcquireAsync(string subject, string alternative, Func<int, Task<bool>> attempt, CancellationToken cancellation)
    {
        for (long waitMs = FirstWaitMs; ; waitMs = Math.Min(2 * waitMs, maxWaitMs))
        {
            var started = time.GetTimestamp();
            if (await attempt((int)Math.Max(1, Math.Min(waitMs, maxWaitMs))))
            {
                task.SetProblem(subject, null);
                return;
            }

            task.SetProblem(subject, $"A long query or transaction blocks its lock, so the task is retrying. End it, or {alternative}.");
            var backoffMs = Math.Max(FirstWaitMs, BackoffFactor * time.GetElapsedTime(started).TotalMilliseconds);
            await Task.Delay(TimeSpan.FromMilliseconds(backoffMs), time, cancellation);
        }
    }
}
