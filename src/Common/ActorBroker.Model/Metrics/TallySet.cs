using System.Numerics;

namespace ActorBroker.Model.Metrics;

/// <summary>
/// Counters for the hot path: each processor adds in a place of its own, and who reads sums the places up. Adding takes no lock, waits for no other processor and allocates nothing. Any thread.
/// </summary>
/// <param name="count">How many counters there are, numbered from 0.</param>
public sealed class TallySet(int count)
{
    /// <summary>Processors beyond these share places.</summary>
    private const int MostPlaces = 16;

    /// <summary>A cache line in front of the counters and one behind them: no other place may lie in the same.</summary>
    private const int Margin = 8;

    private static readonly int Places = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Min(Environment.ProcessorCount, MostPlaces));

    private readonly long[]?[] places = new long[]?[Places];

    /// <summary>What was added to one of them since the start.</summary>
    public long this[int which]
    {
        get
        {
            var sum = 0L;
            foreach (var place in places)
            {
                sum += place is null ? 0 : Volatile.Read(ref place[Margin + which]);
            }

            return sum;
        }
    }

    public void Add(int which, long value)
    {
        var mine = Thread.GetCurrentProcessorId() & (Places - 1);
        Interlocked.Add(ref (places[mine] ?? Begin(mine))[Margin + which], value);
    }

    private long[] Begin(int place) => Interlocked.CompareExchange(ref places[place], new long[count + 2 * Margin], null) ?? places[place]!;
}
