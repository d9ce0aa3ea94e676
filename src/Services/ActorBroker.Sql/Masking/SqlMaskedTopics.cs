using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Scans;

namespace ActorBroker.Sql.Masking;

/// <summary>
/// The topics as the console shows them. Every sample, scan and push query gets its records from here, so no expression, inferred
/// type or error can depend on a masked value.
/// </summary>
internal sealed class SqlMaskedTopics(ISqlTopics stored, IRecordMasks masks, SqlOptions options) : ISqlTopics
{
    /// <summary>Returns a context in which a query sees only masked records.</summary>
    public static SqlQueryContext Apply(SqlQueryContext context, IRecordMasks masks, SqlOptions options)
    {
        var sources = new SqlMaskedSources(masks.Rules);
        return context with
        {
            Topics = new SqlMaskedTopics(context.Topics, masks, options),
            Catalog = context.Catalog.WithSources(source => sources.Adapt(source) ?? source),
            OnSource = source =>
            {
                if (sources.Adapt(source) is null)
                {
                    throw Denied($"The masked records do not fit the declaration of {source.Name}. Query its topic, or use PRINT.");
                }
            },
            Tables = (owner, lookup, cancellation) =>
                (owner.Plan.Sink ?? owner.Plan.Sources.First()) is var table && IsMasked(masks, table.Topic)
                    ? throw Denied($"The state store of {table.Name} is not masked. Add EMIT CHANGES to read its topic.")
                    : context.Tables!(owner, lookup, cancellation),
        };
    }

    public Task<IEnumerable<string>> ListAsync(CancellationToken cancellation) => stored.ListAsync(cancellation);

    public Task<SqlTopicSpec?> DescribeAsync(string topic, CancellationToken cancellation) =>
        topic == options.ProcessingLogTopic || topic.StartsWith(Inventory.QueryPrefixOf(options), StringComparison.Ordinal)
            ? throw Denied($"The topic {topic} can hold unmasked parts of other records.")
            : stored.DescribeAsync(topic, cancellation);

    public Task<SqlOffsetRange[]> GetRangesAsync(IReadOnlyDictionary<TopicPartition, long?> fromMs, CancellationToken cancellation) =>
        stored.GetRangesAsync(fromMs, cancellation);

    public ISqlCursor OpenCursor(IReadOnlyList<SqlOffsetRange> ranges) =>
        new SqlMaskedCursor(stored.OpenCursor(ranges), ranges.Where(range => IsMasked(masks, range.Partition.Topic)), masks);

    public Task CreateAsync(NewTopic topic, string? source, CancellationToken cancellation) => throw Denied("A query cannot write.");

    public ISqlProducer OpenProducer() => throw Denied("A query cannot write.");

    private static bool IsMasked(IRecordMasks masks, string topic) => masks.Rules.Any(rule => rule.Concerns(topic));

    private static ServiceException Denied(string reason) => new(
        403, "MASKED", $"This query is disabled on the console's port because console.masking is set. {reason}",
        "Set sql.listener to give the service its own port.");
}
