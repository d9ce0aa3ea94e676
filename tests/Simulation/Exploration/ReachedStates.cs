using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Simulation.Exploration;

/// <summary>The numbers of all processes' states and of all links' queues, and the part of each budget that is used.</summary>
[InlineArray(Length)]
internal struct GlobalState
{
    public const int MaxProcesses = 4;

    /// <summary>The place of the used budgets, which have four bits each.</summary>
    public const int Used = Length - 1;

    private const int Length = MaxProcesses + (MaxProcesses * MaxProcesses) + 1;

    private int first;

    public static int Link(int from, int to) => MaxProcesses + (from * MaxProcesses) + to;
}

/// <summary>The states that a search has reached, in that order, each with the step that first led to it.</summary>
internal sealed class ReachedStates : IEqualityComparer<int>
{
    private const int ChunkSize = 1 << 14;

    private readonly List<Entry[]> chunks = [];
    private readonly HashSet<int> numbers;

    public ReachedStates() => numbers = new HashSet<int>(this);

    public int Count => numbers.Count;

    public ref Entry this[int number] => ref chunks[number / ChunkSize][number % ChunkSize];

    public bool TryAdd(in Entry entry)
    {
        if (Count == chunks.Count * ChunkSize)
        {
            chunks.Add(new Entry[ChunkSize]);
        }

        this[Count] = entry;
        return numbers.Add(Count);
    }

    bool IEqualityComparer<int>.Equals(int left, int right) => NumbersOf(left).SequenceEqual(NumbersOf(right));

    int IEqualityComparer<int>.GetHashCode(int number)
    {
        var hash = default(HashCode);
        hash.AddBytes(MemoryMarshal.AsBytes(NumbersOf(number)));
        return hash.ToHashCode();
    }

    private ReadOnlySpan<int> NumbersOf(int number) => this[number].State;

    internal struct Entry
    {
        public GlobalState State;
        public int Parent;
        public Step Step;
    }
}

/// <summary>A choice of a process, or the fate of a message in flight.</summary>
/// <param name="From">The sender of the message, or <see cref="NoSender"/> for a choice.</param>
/// <param name="Place">The position of the choice, or of the message in its link.</param>
internal readonly record struct Step(StepKind Kind, sbyte From, sbyte To, short Place)
{
    public const sbyte NoSender = -1;
}
