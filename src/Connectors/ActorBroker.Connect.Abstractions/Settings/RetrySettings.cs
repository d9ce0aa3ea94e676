using ActorBroker.Model;

namespace ActorBroker.Connect;

/// <summary>The settings for repeating a request. Add them to an options class with <see cref="NestedSettingsAttribute"/>.</summary>
public sealed class RetrySettings
{
    /// <summary>Gets the maximum number of retries after the first attempt. The default is 5.</summary>
    [Setting("max.retries", "The maximum number of retries of a request.", Group = "Failures", Min = 0)]
    public int MaxRetries { get; init; } = 5;

    /// <summary>Gets the delay before the first retry. The default is 100 ms.</summary>
    [Setting("retry.backoff.ms", "The delay before the first retry.", Group = "Failures", Min = 0)]
    public TimeSpan InitialBackoff { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the limit of the growing delay. The default is one minute.</summary>
    [Setting("retry.backoff.max.ms", "The limit up to which the delay doubles.", Group = "Failures", Min = 0)]
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns a delay that doubles with each retry. Jitter shortens it by up to a quarter, but not below the first
    /// delay.
    /// </summary>
    /// <param name="retries">The number of retries so far, from 0.</param>
    public TimeSpan GetDelay(int retries)
    {
        var delayMs = new Backoff((long)InitialBackoff.TotalMilliseconds, (long)MaxBackoff.TotalMilliseconds).DelayMs(retries + 1);
        return TimeSpan.FromMilliseconds(Math.Max(InitialBackoff.TotalMilliseconds, delayMs * (1 - (Random.Shared.NextDouble() / 4))));
    }

    /// <summary>Runs a request, and repeats it after each transient error. The error of the last attempt propagates.</summary>
    /// <param name="request">Sends the request. In a sink, start with <see cref="SinkTaskContext.ConfirmLeaseAsync"/>.</param>
    /// <param name="isTransient">Returns whether a later attempt can succeed after an error.</param>
    /// <param name="time">The clock, usually <see cref="PluginContext.Time"/>.</param>
    /// <param name="cancellationToken">Cancels the request and the delays.</param>
    public async Task<T> RunAsync<T>(
        Func<CancellationToken, Task<T>> request, Func<Exception, bool> isTransient, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var retries = 0; ; retries++)
        {
            try
            {
                return await request(cancellationToken);
            }
            catch (Exception error) when (retries < MaxRetries && !cancellationToken.IsCancellationRequested && isTransient(error))
            {
                await Task.Delay(GetDelay(retries), time, cancellationToken);
            }
        }
    }
}
