using ActorBroker.Engine;

namespace ActorBroker.Testing.Timing;

/// <summary>Waits until nodes have done what there was to do.</summary>
internal static class Settling
{
    /// <summary>Looks in a row at which nobody has anything to do: what is on its way between actors at one of them has arrived at the next.</summary>
    private const int QuietLooks = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <exception cref="TimeoutException">There was always something.</exception>
    public static async Task WaitAsync(Func<IEnumerable<MailboxLoad>> mailboxes, TestClock clock, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        for (var quiet = 0; quiet < QuietLooks; quiet++)
        {
            var ran = clock.RunDue();
            var busy = mailboxes().FirstOrDefault(static load => load.Waiting > 0);
            if (ran > 0 || busy.Waiting > 0)
            {
                quiet = -1;
                if (TimeProvider.System.GetElapsedTime(began) > Limit)
                {
                    throw new TimeoutException($"the nodes did not come to rest within {Limit.TotalSeconds} s: the last one seen busy was '{busy.Part}', for which {busy.Waiting} messages waited; do clients still produce?");
                }
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }
}
