namespace ClientSimulation;

/// <summary>
/// Replacements for the framework's time-dependent members. Each has the name and parameters of the member that it replaces,
/// with the instance first. The class is public because the client's assembly calls it.
/// </summary>
public static class VirtualCalls
{
    private const long UptimeAtStartMs = 1_000_000_000;

    public static TimeProvider System => Clock;

    public static long TickCount64 => UptimeAtStartMs + Clock.NowMs;

    public static DateTimeOffset UtcNow => Clock.GetUtcNow();

    internal static VirtualClock Clock { get; set; } = new();

    public static long GetTimestamp() => Clock.GetTimestamp();

    public static TimeSpan GetElapsedTime(long start) => Clock.GetElapsedTime(start);

    public static Task Delay(int ms) => Delay(ms, CancellationToken.None);

    public static Task Delay(int ms, CancellationToken token) => Delay(TimeSpan.FromMilliseconds(ms), token);

    public static Task Delay(TimeSpan delay) => Task.Delay(delay, Clock);

    public static Task Delay(TimeSpan delay, CancellationToken token) => Task.Delay(delay, Clock, token);

    public static Task WaitAsync(Task task, TimeSpan timeout) => task.WaitAsync(timeout, Clock);

    public static Task WaitAsync(Task task, TimeSpan timeout, CancellationToken token) => task.WaitAsync(timeout, Clock, token);

    public static Task<T> WaitAsync<T>(Task<T> task, TimeSpan timeout) => task.WaitAsync(timeout, Clock);

    public static Task<T> WaitAsync<T>(Task<T> task, TimeSpan timeout, CancellationToken token) => task.WaitAsync(timeout, Clock, token);

    public static Task<bool> WaitAsync(SemaphoreSlim semaphore, int ms) => WaitAsync(semaphore, ms, CancellationToken.None);

    public static async Task<bool> WaitAsync(SemaphoreSlim semaphore, int ms, CancellationToken token)
    {
        if (ms <= 0)
        {
            return await semaphore.WaitAsync(ms, token).ConfigureAwait(false);
        }

        using var timeout = New(ms);
        using var link = token.Register(timeout.Cancel);
        var wait = semaphore.WaitAsync(timeout.Token);
        await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (wait.IsCanceled)
        {
            token.ThrowIfCancellationRequested();
        }

        return wait.IsCompletedSuccessfully;
    }

    /// <summary>Creates a source whose <c>CancelAfter</c> uses the virtual clock.</summary>
    public static CancellationTokenSource New() => New(Timeout.InfiniteTimeSpan);

    public static CancellationTokenSource New(int ms) => New(TimeSpan.FromMilliseconds(ms));

    public static CancellationTokenSource New(TimeSpan delay) => new(delay, Clock);

    public static CancellationTokenSource CreateLinkedTokenSource(CancellationToken token) => new LinkedSource([token]);

    public static CancellationTokenSource CreateLinkedTokenSource(CancellationToken first, CancellationToken second) =>
        new LinkedSource([first, second]);

    public static CancellationTokenSource CreateLinkedTokenSource(ReadOnlySpan<CancellationToken> tokens) => new LinkedSource([.. tokens]);

    private sealed class LinkedSource : CancellationTokenSource
    {
        private readonly CancellationTokenRegistration[] links;

        public LinkedSource(CancellationToken[] tokens)
            : base(Timeout.InfiniteTimeSpan, Clock) => links = Array.ConvertAll(tokens, token => token.Register(Cancel));

        protected override void Dispose(bool disposing)
        {
            Array.ForEach(links, link => link.Dispose());
            base.Dispose(disposing);
        }
    }
}
