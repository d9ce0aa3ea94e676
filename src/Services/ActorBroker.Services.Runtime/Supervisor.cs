using ActorBroker.Model;

namespace ActorBroker.Services.Runtime;

/// <summary>Runs work, restarts it with backoff after a transient error, and stops on a permanent one.</summary>
internal sealed class Supervisor(Backoff backoff, TimeProvider time)
{
    /// <summary>Gets the uptime after which a failure starts the backoff afresh; by default the longest delay.</summary>
    public TimeSpan StableAfter { get; init; } = TimeSpan.FromMilliseconds(backoff.MaxMs);

    /// <summary>Gets the test for errors that a restart cannot cure. By default every error is transient.</summary>
    public Func<Exception, bool> IsPermanent { get; init; } = static _ => false;

    /// <summary>Completes when the work returns, fails permanently or is stopped. Errors after the stop are not reported.</summary>
    /// <param name="onFailure">Called before the delay.</param>
    public async Task RunAsync(Func<CancellationToken, Task> work, Action<WorkFailure> onFailure, CancellationToken stop)
    {
        for (var failures = 0; !stop.IsCancellationRequested;)
        {
            var started = time.GetTimestamp();
            WorkFailure failure;
            try
            {
                await work(stop).ConfigureAwait(false);
                return;
            }
            catch (Exception) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                var uptime = time.GetElapsedTime(started);
                failures = uptime > StableAfter ? 1 : failures + 1;
                failure = new(error, uptime, IsPermanent(error) ? null : backoff.Delay(failures));
            }

            onFailure(failure);
            if (failure.RestartDelay is not { } delay)
            {
                return;
            }

            await Task.Delay(delay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

/// <param name="RestartDelay">The time until the next run; null if the error is permanent.</param>
internal readonly record struct WorkFailure(Exception Error, TimeSpan Uptime, TimeSpan? RestartDelay);
