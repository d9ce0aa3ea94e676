namespace ActorBroker.Streams;

/// <summary>The operators that apply only to tables with certain key or value types.</summary>
public static class TableOperators
{
    /// <summary>Returns the table's updates, with null for a deletion.</summary>
    public static KStream<TKey, TValue?> ToNullableStream<TKey, TValue>(this KTable<TKey, TValue> table, string? name = null)
        where TValue : struct =>
        table.Updates(static (in record) => record.WithValue(record.Value.New.OrNull()), StreamSerdes.Nullable(table.Values), name);

    /// <summary>Holds each window's updates in memory, and emits the last when its grace period ends.</summary>
    /// <exception cref="InvalidOperationException">The table does not come from a windowed aggregation.</exception>
    public static KTable<Windowed<TKey>, TValue> SuppressUntilWindowCloses<TKey, TValue>(
        this KTable<Windowed<TKey>, TValue> table, SuppressionLimit? limit = null, string? name = null)
    {
        if (limit is { EmitEarly: true })
        {
            throw new ArgumentException("A result that is emitted early is not final. Remove EmitEarly, or use Suppress.", nameof(limit));
        }

        var aggregations = table.Plan.Roots.ToList();
        var delayMs = aggregations.Max(static root => root.Windows?.CloseDelayMs ?? throw new InvalidOperationException(
            "The table does not come from a windowed aggregation, so its grace period is unknown. Use Suppress with a delay."));
        var result = table.Buffer(delayMs, limit, static key => key.EndMs, name);
        aggregations.ForEach(static root => root.HasFinalResults = true);
        return result;
    }

    internal static T? OrNull<T>(this Maybe<T> value)
        where T : struct => value.HasValue ? value.Value : null;
}
