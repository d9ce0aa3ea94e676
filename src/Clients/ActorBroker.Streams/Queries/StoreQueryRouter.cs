using System.Net;

namespace ActorBroker.Streams;

/// <summary>Runs a query on another instance, or throws <see cref="StoreQueryException"/>.</summary>
internal delegate Task<List<QueriedRow>> RemoteStoreQuery(DnsEndPoint peer, string store, RowQuery query, CancellationToken cancellation);

/// <summary>The last row of a page. The partition breaks ties, since several partitions can have the same key.</summary>
internal sealed record StoreCursor(byte[] Position, int Partition);

/// <summary>Sends a query to the instances that have a store's partitions, and merges their rows.</summary>
internal sealed class StoreQueryRouter(StreamsApplication application, string store)
{
    private const int MaxConcurrentPartitions = 8;

    public Client.Partitioner Partitioner => application.Options.Partitioner;

    public int CountPartitions()
    {
        if (application.State is not (StreamsState.Running or StreamsState.Rebalancing) and var state)
        {
            throw new StoreQueryException(StoreQueryFailure.NotRunning, $"Store '{store}' is not available in the state {state}.");
        }

        return application.PartitionCountOf(store) is > 0 and var count
            ? count
            : throw new StoreQueryException(StoreQueryFailure.Rebalancing, $"Store '{store}' is not assigned yet. Try again.");
    }

    public async Task<(List<QueriedRow> Rows, StoreCursor? Next)> ReadPageAsync(
        RowQuery query, StoreCursor? after, CancellationToken cancellation)
    {
        var order = Comparer<byte[]>.Create((left, right) => query.Positions.Compare(left, right));
        var partitions = query.Partition is { } only ? [only] : Enumerable.Range(0, CountPartitions());
        List<QueriedRow> rows = [];
        foreach (var chunk in partitions.Chunk(MaxConcurrentPartitions))
        {
            // One more row tells whether there is another page.
            var reads = chunk.Select(partition => ReadPartitionAsync(
                query with { Partition = partition, Limit = query.Limit + 1, Positions = Remaining(query.Positions, after, partition) },
                cancellation));
            var parts = await Task.WhenAll(reads).ConfigureAwait(false);
            rows = [.. rows.Concat(parts.SelectMany(static part => part)).OrderBy(static row => row.Position, order).Take(query.Limit + 1)];
        }

        return rows.Count > query.Limit ? (rows[..^1], new StoreCursor(rows[^2].Position, rows[^2].Partition)) : (rows, null);
    }

    /// <summary>Reads this instance's copy of a partition. It never forwards, so outdated assignments cannot cause a loop.</summary>
    public List<QueriedRow> ReadLocal(RowQuery query, CancellationToken cancellation)
    {
        var partition = query.Partition!.Value;
        if (application.FindState(store, partition) is not { } local || !(local.IsCurrent || query.AllowStale))
        {
            throw NotHere(partition);
        }

        try
        {
            return local.State.Query(store, query, cancellation)
                .ConvertAll(row => row with { Partition = partition, IsStale = !local.IsCurrent });
        }
        catch (Exception error) when (error is ObjectDisposedException or CorruptStateException)
        {
            throw NotHere(partition, error);
        }
    }

    private static StoreKeyRange Remaining(StoreKeyRange positions, StoreCursor? after, int partition) =>
        after is null ? positions
        : partition <= after.Partition ? positions.After(after.Position)
        : positions.Descending ? positions with { To = [.. after.Position, 0] }
        : positions with { From = after.Position };

    private async Task<List<QueriedRow>> ReadPartitionAsync(RowQuery query, CancellationToken cancellation)
    {
        StoreQueryException? failure = null;
        foreach (var peer in CopiesOf(query.Partition!.Value, query.AllowStale))
        {
            try
            {
                return peer is not null && !peer.Equals(application.Options.Endpoint) && application.RemoteQuery is { } remote
                    ? await remote(peer, store, query, cancellation).ConfigureAwait(false)
                    : ReadLocal(query, cancellation);
            }
            catch (StoreQueryException error)
            {
                failure ??= error;
            }
        }

        throw failure!;
    }

    /// <summary>Returns the instances to try in order, with null for this one.</summary>
    private DnsEndPoint?[] CopiesOf(int partition, bool allowStale)
    {
        if (application.FindState(store, partition) is { IsCurrent: true })
        {
            return [null];
        }

        var (active, standbys) = application.OwnersOf(store, partition);
        return allowStale ? [active, null, .. standbys] : [active];
    }

    private StoreQueryException NotHere(int partition, Exception? inner = null)
    {
        var subject = $"Partition {partition} of store '{store}'";
        if (application.OwnersOf(store, partition).Active is { } owner && !owner.Equals(application.Options.Endpoint))
        {
            var advice = application.RemoteQuery is null ? "Call MapStreamQueries to forward queries." : "Try again.";
            return new(StoreQueryFailure.Moved, $"{subject} is on {owner.Host}:{owner.Port}. {advice}", inner) { Owner = owner };
        }

        var hint = application.Options.Endpoint is null ? " If there are other instances, set the option Endpoint on all of them." : "";
        return new(StoreQueryFailure.Rebalancing, $"{subject} is being assigned or restored. Try again.{hint}", inner);
    }
}
