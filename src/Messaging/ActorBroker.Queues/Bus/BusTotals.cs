using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Bus;

/// <summary>Counts an entity's entries. Until the backlog is read, the previous leader's checkpoint supplies the rest.</summary>
internal sealed class BusTotals(BusLedger ledger, EntityCheckpoint? inherited)
{
    /// <summary>The stored layout: the size of all entries and of the active ones, and a count for each subqueue and state.</summary>
    private const int AllBytes = 0;
    private const int ActiveBytes = 1;
    private const int FirstCount = 2;
    private const int States = 5;
    private const int Length = FirstCount + (3 * States);

    private readonly long[] known = new long[Length];
    private readonly long[] unread = inherited?.Totals is { Length: Length } stored ? [.. stored] : new long[Length];

    public long Bytes => Get(AllBytes);

    public long Count => Sum(FirstCount, Length - FirstCount);

    public long UnreadActiveBytes => Unread(ActiveBytes);

    public long CountOf(Subqueue part) => Sum(IndexOf(part, default), States);

    /// <summary>Returns a count of the main subqueue.</summary>
    public long CountOf(BusState state) => Get(IndexOf(Subqueue.Main, state));

    public long UnreadOf(Subqueue part, BusState state) => Unread(IndexOf(part, state));

    public long[] ToArray() => [.. Enumerable.Range(0, Length).Select(Get)];

    public void Add(BusEntry entry)
    {
        Change(known, entry, +1);
        if (entry.Offset < inherited?.End)
        {
            Change(unread, entry, -1);
        }
    }

    public void Remove(BusEntry entry) => Change(known, entry, -1);

    private static int IndexOf(Subqueue part, BusState state) => FirstCount + ((int)part * States) + (int)state;

    private static void Change(long[] totals, BusEntry entry, int sign)
    {
        totals[AllBytes] += sign * entry.Size;
        totals[ActiveBytes] += entry.IsActiveInMain ? sign * entry.Size : 0;
        totals[IndexOf(entry.Part, entry.State)] += sign;
    }

    private long Unread(int index) => ledger.IsLoaded ? 0 : Math.Max(0, unread[index]);

    private long Get(int index) => known[index] + Unread(index);

    private long Sum(int first, int count)
    {
        var sum = 0L;
        for (var index = first; index < first + count; index++)
        {
            sum += Get(index);
        }

        return sum;
    }
}
