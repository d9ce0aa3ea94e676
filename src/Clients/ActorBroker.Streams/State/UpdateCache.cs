using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>What the cache remembers about an update, apart from the key and value in the write buffer.</summary>
/// <param name="OldRow">The previous row: empty if there was none, and null if it is the committed one or not needed.</param>
/// <param name="InputBytes">The size of the input record, which the update keeps in memory.</param>
internal record struct CachedUpdate(
    ConsumeResult? Input, RecordHeader[]? Headers, long TimestampMs, byte[]? OldRow, int Bytes, int InputBytes)
{
    public bool IsDetached { get; init; }
}

/// <summary>
/// The slots of a write buffer that are not yet logged and forwarded, in the order of their last update. In that order,
/// a window's final result precedes the result whose timestamp closes the window downstream.
/// </summary>
internal sealed class UpdateCache
{
    /// <summary>A circular list in which node 0 is the sentinel, and a slot's node is the slot plus one.</summary>
    private (int Previous, int Next, CachedUpdate Update)[] nodes = [default];

    public long Bytes { get; private set; }

    /// <summary>Gets the size of the retained input records. It causes early commits, and not evictions.</summary>
    public long InputBytes { get; private set; }

    public bool Contains(int slot) => slot + 1 < nodes.Length && nodes[slot + 1].Update.Bytes > 0;

    public void Add(int slot, in CachedUpdate update)
    {
        var node = slot + 1;
        if (node >= nodes.Length)
        {
            Array.Resize(ref nodes, 2 * node);
        }

        var last = nodes[0].Previous;
        nodes[node] = (last, 0, update);
        nodes[last].Next = nodes[0].Previous = node;
        Bytes += update.Bytes;
        InputBytes += update.InputBytes;
    }

    public CachedUpdate Remove(int slot)
    {
        var (previous, next, update) = nodes[slot + 1];
        (nodes[previous].Next, nodes[next].Previous, nodes[slot + 1]) = (next, previous, default);
        Bytes -= update.Bytes;
        InputBytes -= update.InputBytes;
        return update;
    }

    public CachedUpdate RemoveOldest(out int slot)
    {
        slot = nodes[0].Next - 1;
        return Remove(slot);
    }

    /// <summary>Copies the input records of the updates since the last call.</summary>
    public void DetachInputs()
    {
        for (var node = nodes[0].Previous; node != 0 && !nodes[node].Update.IsDetached; node = nodes[node].Previous)
        {
            ref var update = ref nodes[node].Update;
            update = update with { Input = update.Input?.Detach(), IsDetached = true };
        }
    }

    public void Clear() => (nodes, Bytes, InputBytes) = ([default], 0, 0);
}
