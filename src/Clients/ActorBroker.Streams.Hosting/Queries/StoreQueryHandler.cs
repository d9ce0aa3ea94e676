using Microsoft.AspNetCore.Http;

namespace ActorBroker.Streams;

/// <summary>Responds to the queries of one store.</summary>
internal sealed class StoreQueryHandler<TKey, TValue>(QueryableStore<TKey, TValue> store, StoreDefinition<TKey, TValue> definition)
{
    public async Task HandleAsync(HttpContext context)
    {
        var parameters = new StoreQueryParameters(context.Request.Query);
        var after = parameters.Cursor("after");
        var (entries, next) = await store.ReadPageAsync(Compile(parameters), after, context.RequestAborted).ConfigureAwait(false);
        var page = new
        {
            Entries = entries.ConvertAll(entry => new
            {
                Key = StoreQueryJson.Format(entry.Key, definition.KeySerde),
                Value = StoreQueryJson.Format(entry.Value, definition.ValueSerde),
                entry.TimestampMs,
                entry.StartMs,
                entry.EndMs,
                entry.Partition,
                Stale = entry.IsStale,
            }),
            Next = next is null ? null : StoreQueryParameters.Format(next),
        };
        await context.Response.WriteAsJsonAsync(page, StoreQueryJson.Options).ConfigureAwait(false);
    }

    private RowQuery Compile(StoreQueryParameters parameters)
    {
        var query = new StoreQuery<TKey>
        {
            MaybeKey = parameters.Key("key", definition.KeySerde),
            MaybeFrom = parameters.Key("from", definition.KeySerde),
            MaybeTo = parameters.Key("to", definition.KeySerde),
            MaybePrefix = parameters.Key("prefix", definition.KeySerde),
            FromTime = parameters.Time("fromTime"),
            ToTime = parameters.Time("toTime"),
            Descending = parameters.Flag("descending"),
            AllowStale = parameters.Flag("allowStale"),
            AllPartitions = parameters.Flag("allPartitions"),
        };
        var (asOf, limit) = (parameters.Time("asOf"), parameters.Limit("limit"));
        parameters.RejectOthers();
        if (asOf is not null && (query.FromTime ?? query.ToTime) is not null)
        {
            throw new BadHttpRequestException("Use either asOf or a time range, not both.");
        }

        try
        {
            return store.Compile(asOf is { } time ? store.AsOf(query, time) : query) with { Limit = limit };
        }
        catch (ArgumentException error)
        {
            throw new BadHttpRequestException(error.Message, error);
        }
    }
}
