using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Server;

/// <summary>
/// Gives out producer ids from the block that the controller gave this node, and asks for the next block when it is used up. All who wait
/// for a block wait for the same one, and hear together when there is none.
/// </summary>
/// <param name="nextBlock">Null when the controller gives none now.</param>
public sealed class ProducerIds(Func<Task<ProducerIdBlock?>> nextBlock)
{
    private readonly Lock gate = new();
    private Task<bool>? pending;
    private long next;
    private long end;

    /// <summary>Gets the source of <see cref="ClusterImage.ProducerIdFloor"/>. Cached ids below it are skipped.</summary>
    internal Func<long> Floor { get; init; } = static () => 0;

    /// <summary>An id that nobody else has been given, ever; null when there is none to be had now.</summary>
    public async ValueTask<ProducerId?> NextAsync()
    {
        while (true)
        {
            if (TryNext() is { } id)
            {
                return id;
            }

            if (!await WhenAtHandAsync().ConfigureAwait(false))
            {
                return null;
            }
        }
    }

    /// <summary>The same for those who cannot wait: null also when the next block is only being asked for.</summary>
    public ProducerId? TryNext()
    {
        lock (gate)
        {
            if (SkipToFloor())
            {
                return new ProducerId(next++);
            }

            pending ??= FetchAsync();
            return null;
        }
    }

    /// <summary>Waits until there are ids to be given out; false when there are none to be had now.</summary>
    public Task<bool> WhenAtHandAsync()
    {
        lock (gate)
        {
            return SkipToFloor() ? Task.FromResult(true) : pending ??= FetchAsync();
        }
    }

    /// <summary>Returns whether the block has an id left.</summary>
    private bool SkipToFloor()
    {
        next = Math.Max(next, Floor());
        return next < end;
    }

    private async Task<bool> FetchAsync()
    {
        // Not under the lock of who starts it.
        await Task.Yield();
        ProducerIdBlock? block = null;
        try
        {
            block = await nextBlock().ConfigureAwait(false);
        }
        finally
        {
            lock (gate)
            {
                pending = null;
                if (block is not null)
                {
                    (next, end) = (block.First, block.First + block.Count);
                }
            }
        }

        return block is not null;
    }
}
