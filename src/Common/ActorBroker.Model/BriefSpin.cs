using System.Diagnostics;

namespace ActorBroker.Model;

/// <summary>
/// Looks again and again for what is probably there within microseconds, since to sleep and be woken takes longer than that. After it was in vain, more and more waits do without it: a machine
/// whose processors others need loses next to nothing. Used by one thread at a time.
/// </summary>
/// <example><code>
/// spin.Begin();
/// do
/// {
///     received = TryReceive();
/// }
/// while (received &lt; 0 &amp;&amp; spin.GoesOn());
/// </code></example>
public sealed class BriefSpin
{
    private const int FewestSkipped = 16;
    private const int MostSkipped = 4096;

    /// <summary>In units of <see cref="Stopwatch"/>; nothing where only one thread can run.</summary>
    private static readonly long Limit = Environment.ProcessorCount > 1 ? Stopwatch.Frequency / 5_000 : 0;

    private int toSkip;
    private int skippedNext = FewestSkipped;
    private long until;

    /// <summary>Begins a wait.</summary>
    public void Begin()
    {
        if (until > 0)
        {
            skippedNext = FewestSkipped; // The last one was not in vain.
        }

        if (toSkip > 0)
        {
            toSkip--;
            until = 0;
        }
        else
        {
            until = Stopwatch.GetTimestamp() + Limit;
        }
    }

    /// <summary>Whether to look once more; else the thread should sleep until it is woken.</summary>
    public bool GoesOn()
    {
        if (until == 0)
        {
            return false;
        }

        if (Stopwatch.GetTimestamp() < until)
        {
            return true;
        }

        toSkip = skippedNext;
        skippedNext = Math.Min(2 * skippedNext, MostSkipped);
        until = 0;
        return false;
    }
}
