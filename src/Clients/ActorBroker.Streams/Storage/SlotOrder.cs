using System.Runtime.InteropServices;

namespace ActorBroker.Streams;

/// <summary>The slots of a <see cref="ByteMap"/> in the order of their keys: a sorted list of sorted, non-empty leaves.</summary>
internal sealed class SlotOrder
{
    private const int LeafSize = 512;

    private readonly ByteMap map;
    private readonly List<List<int>> leaves;

    public SlotOrder(ByteMap map)
    {
        this.map = map;
        var slots = Enumerable.Range(0, map.SlotCount).Where(map.HasValue).ToArray();
        Array.Sort(slots, (left, right) => map.KeyAt(left).SequenceCompareTo(map.KeyAt(right)));
        leaves = [.. slots.Chunk(LeafSize / 2).Select(static chunk => chunk.ToList())];
    }

    public void Add(int slot)
    {
        if (leaves.Count == 0)
        {
            leaves.Add([slot]);
            return;
        }

        var (leaf, index) = LowerBound(map.KeyAt(slot));
        var slots = leaves[leaf];
        slots.Insert(index, slot);
        if (slots.Count == LeafSize)
        {
            leaves.Insert(leaf + 1, slots[(LeafSize / 2)..]);
            slots.RemoveRange(LeafSize / 2, LeafSize / 2);
        }
    }

    public void Remove(int slot)
    {
        var (leaf, index) = LowerBound(map.KeyAt(slot));
        RemoveRange(leaf, index, 1);
    }

    public void RemoveBefore(ReadOnlySpan<byte> key)
    {
        if (leaves.Count > 0)
        {
            var (leaf, index) = LowerBound(key);
            leaves.RemoveRange(0, leaf);
            RemoveRange(0, 0, index);
        }
    }

    /// <summary>Returns the slots of a range. The map must not change during the enumeration.</summary>
    public IEnumerable<int> Scan(StoreKeyRange range)
    {
        if (leaves.Count == 0)
        {
            yield break;
        }

        var (leaf, index) = (range.Descending ? range.To : range.From) is { } start
            ? LowerBound(start)
            : (leaves.Count - 1, leaves[^1].Count);
        while (true)
        {
            if (index == (range.Descending ? 0 : leaves[leaf].Count))
            {
                leaf += range.Descending ? -1 : 1;
                if (leaf < 0 || leaf == leaves.Count)
                {
                    yield break;
                }

                index = range.Descending ? leaves[leaf].Count : 0;
            }

            var slot = leaves[leaf][range.Descending ? --index : index++];
            if (!range.Contains(map.KeyAt(slot)))
            {
                yield break;
            }

            yield return slot;
        }
    }

    private void RemoveRange(int leaf, int index, int count)
    {
        var slots = leaves[leaf];
        slots.RemoveRange(index, count);
        if (slots.Count == 0)
        {
            leaves.RemoveAt(leaf);
        }
        else if (slots.Count < slots.Capacity / 8)
        {
            slots.TrimExcess();
        }
    }

    /// <summary>Returns the position of the first key that is not below the given one, or the end of the last leaf.</summary>
    private (int Leaf, int Index) LowerBound(ReadOnlySpan<byte> key)
    {
        var (leaf, last) = (0, leaves.Count - 1);
        while (leaf < last)
        {
            var middle = (leaf + last) / 2;
            (leaf, last) = map.KeyAt(leaves[middle][^1]).SequenceCompareTo(key) < 0 ? (middle + 1, last) : (leaf, middle);
        }

        var slots = CollectionsMarshal.AsSpan(leaves[leaf]);
        var (index, end) = (0, slots.Length);
        while (index < end)
        {
            var middle = (index + end) / 2;
            (index, end) = map.KeyAt(slots[middle]).SequenceCompareTo(key) < 0 ? (middle + 1, end) : (index, middle);
        }

        return (leaf, index);
    }
}
