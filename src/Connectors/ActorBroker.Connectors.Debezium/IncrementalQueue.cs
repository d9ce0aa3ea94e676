using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Connectors.Debezium;

/// <summary>A table that waits for an incremental snapshot.</summary>
/// <param name="Filter">An SQL condition on the rows.</param>
/// <param name="SurrogateKey">A unique column to order by, instead of the primary key.</param>
internal sealed record IncrementalRequest(
    [property: JsonPropertyName("incremental_snapshot_collections_id")] string Table,
    [property: JsonPropertyName("incremental_snapshot_collections_additional_condition")] string? Filter,
    [property: JsonPropertyName("incremental_snapshot_collections_surrogate_key")] string? SurrogateKey);

/// <summary>The part of the offset that tracks incremental snapshots.</summary>
internal sealed class IncrementalQueue
{
    private const string RequestsName = "incremental_snapshot_collections";
    private const string LastKeyName = "incremental_snapshot_last_key";
    private const string PausedName = "incremental_snapshot_paused";

    private List<IncrementalRequest> requests = [];

    /// <summary>Gets the request to work on, unless the queue is empty or paused.</summary>
    public IncrementalRequest? Active => IsPaused || requests.Count == 0 ? null : requests[0];

    /// <summary>Gets or sets the last delivered key of the first table.</summary>
    public string[]? LastKey { get; set; }

    public bool IsPaused { get; set => field = value && requests.Count > 0; }

    public void Add(IncrementalRequest request)
    {
        // The first request may be partly done, so it does not replace a new one.
        if (!requests.Skip(1).Contains(request))
        {
            requests.Add(request);
        }
    }

    public void Remove(Predicate<IncrementalRequest> match)
    {
        LastKey = requests is [var first, ..] && !match(first) ? LastKey : null;
        requests.RemoveAll(match);
        IsPaused &= requests.Count > 0;
    }

    public void Load(IReadOnlyDictionary<string, object?> stored)
    {
        requests = StoredOffset.ParseJson<List<IncrementalRequest>>(stored, RequestsName) ?? [];
        LastKey = StoredOffset.ParseJson<string[]>(stored, LastKeyName);
        IsPaused = stored.GetValueOrDefault(PausedName) is true;
    }

    public void Store(Dictionary<string, object?> stored)
    {
        if (requests.Count > 0)
        {
            stored[RequestsName] = JsonSerializer.Serialize(requests);
            stored[LastKeyName] = JsonSerializer.Serialize(LastKey);
            stored[PausedName] = IsPaused;
        }
    }
}
