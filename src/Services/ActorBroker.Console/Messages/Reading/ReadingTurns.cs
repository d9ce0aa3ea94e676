using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>Lets only so many read at the same time.</summary>
/// <param name="patience">How long one waits for a turn.</param>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle has nothing to free.")]
internal sealed class ReadingTurns(int atOnce, TimeSpan patience)
{
    private readonly SemaphoreSlim free = new(atOnce, atOnce);

    /// <summary>Waits for a turn, which ends when the result is disposed.</summary>
    /// <exception cref="ProblemException">Too many others read.</exception>
    public async Task<IDisposable> EnterAsync(TimeProvider time, CancellationToken cancellation)
    {
        using var timeout = time.Timeout(patience, cancellation);
        try
        {
            await (free.Wait(0, cancellation) ? Task.CompletedTask : free.WaitAsync(timeout.Token)).ConfigureAwait(false);
            return new Turn(free);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ProblemException(
                429, "TOO_MANY_READERS", $"The limit of {atOnce} concurrent requests of this type has been reached. Try again later.");
        }
    }

    private sealed class Turn(SemaphoreSlim free) : IDisposable
    {
        private int ended;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref ended, 1) == 0)
            {
                free.Release();
            }
        }
    }
}
