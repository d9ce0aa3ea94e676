namespace ActorBroker.WebConsole.Cluster;

/// <summary>A value that takes some effort, got once for all who want it within a while. A failure is everybody's who waits for it, and then forgotten. Any thread.</summary>
/// <param name="lifetime">How long at least a value counts.</param>
/// <param name="extra">How much longer one counts that took more effort; null for no longer.</param>
internal sealed class Shared<T>(TimeProvider time, TimeSpan lifetime, Func<T, TimeSpan>? extra = null)
    where T : class
{
    private readonly Lock gate = new();
    private Task<T>? last;
    private long gotAt;
    private volatile Known? known;

    public Task<T> GetAsync(Func<Task<T>> get)
    {
        lock (gate)
        {
            if (last is null || last.IsFaulted || last.IsCanceled || (last.IsCompleted && time.GetElapsedTime(gotAt) > lifetime + (extra?.Invoke(last.Result) ?? TimeSpan.Zero)))
            {
                gotAt = time.GetTimestamp();
                last = KeepAsync(get());
            }

            return last;
        }
    }

    /// <summary>What was got last while it is renewed, or the first one when that comes soon.</summary>
    /// <param name="oldest">An older value is not shown any more.</param>
    /// <returns>Null when there is none yet.</returns>
    public async Task<T?> GetSoonAsync(Func<Task<T>> get, TimeSpan patience, TimeSpan oldest)
    {
        var renewing = GetAsync(get);
        if (!renewing.IsCompleted && known is { } before && time.GetElapsedTime(before.At) <= oldest)
        {
            return before.Value;
        }

        try
        {
            return await renewing.WaitAsync(patience, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private async Task<T> KeepAsync(Task<T> getting)
    {
        var value = await getting.ConfigureAwait(false);
        known = new Known(value, time.GetTimestamp());
        return value;
    }

    private sealed record Known(T Value, long At);
}
