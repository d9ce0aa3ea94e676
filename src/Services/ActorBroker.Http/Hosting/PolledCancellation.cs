namespace ActorBroker.Http.Hosting;

/// <summary>A cancellation source that follows two tokens, and a condition that it checks every second.</summary>
internal sealed class PolledCancellation : CancellationTokenSource
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenRegistration first;
    private readonly CancellationTokenRegistration second;
    private readonly ITimer timer;

    public PolledCancellation(Func<bool> mayContinue, TimeProvider time, CancellationToken one, CancellationToken other)
    {
        first = one.Register(Cancel);
        second = other.Register(Cancel);
        timer = time.CreateTimer(_ => Poll(mayContinue), null, Interval, Interval);
    }

    protected override void Dispose(bool disposing)
    {
        timer.Dispose();
        first.Dispose();
        second.Dispose();
        base.Dispose(disposing);
    }

    private void Poll(Func<bool> mayContinue)
    {
        if (!mayContinue())
        {
            _ = CancelAsync(); // Unlike Cancel, this does not throw on the timer's thread if the source was just disposed.
        }
    }
}
