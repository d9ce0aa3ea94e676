using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Planning;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Queries;

namespace ActorBroker.Sql.Api;

/// <summary>Executes DESCRIBE for streams and tables.</summary>
internal sealed class SqlDescriptions(SqlApiSession session)
{
    private readonly SqlCatalog catalog = session.Server.Catalog;

    private KafkaAdmin Admin => session.Caller.Admin;

    public async Task<SqlEntity> DescribeAsync(SqlName name, bool extended)
    {
        if (!catalog.Sources.TryGetValue(name.Value, out var source))
        {
            var suggestion = SqlSuggestions.DidYouMean(name.Value, session.VisibleSources.Select(static known => known.Name));
            throw new SqlException($"The stream or table {name} does not exist.{suggestion}", name.Span);
        }

        session.Caller.Demand(AclOperation.Describe, AclResourceType.Topic, source.Topic);
        return new("sourceDescription", new { sourceDescription = (await DescribeAsync([source], extended))[0] });
    }

    public async Task<SqlEntity> DescribeAllAsync(bool tables, bool extended) => new(
        "source_descriptions",
        new { sourceDescriptions = await DescribeAsync(session.VisibleSources.Where(source => source.IsTable == tables), extended) });

    public async Task<List<object>> DescribeAsync(IEnumerable<SqlSource> sources, bool extended)
    {
        var statuses = await session.ListQueriesAsync();
        var topics = (await Admin.ListTopicsAsync(true, session.Cancellation)).ToDictionary(static topic => topic.Name);
        var descriptions = new List<object>();
        foreach (var source in sources)
        {
            var (readers, writers) = (StatusesOf(catalog.ReadersOf(source.Name)), StatusesOf(catalog.WritersOf(source.Name)));
            var partitions = topics.GetValueOrDefault(source.Topic)?.Partitions ?? [];
            var hasStatistics = extended && writers.Count > 0;
            descriptions.Add(new
            {
                name = source.Name,
                type = source.Kind,
                windowType = source.Window?.Kind.ToString().ToUpperInvariant(),
                windowSizeMs = source.Window?.SizeMs,
                fields = source.Columns.Select(SqlColumnJson.Column),
                readQueries = readers.Select(status => SqlQueryDescriptions.Summarize(status, catalog)),
                writeQueries = writers.Select(status => SqlQueryDescriptions.Summarize(status, catalog)),
                timestamp = source.TimestampColumn ?? "",
                statistics = hasStatistics ? $"state-bytes: {writers.Sum(static status => status.StateBytes)}" : "",
                errorStats = hasStatistics ? $"failed-records: {writers.Sum(static status => status.FailedRecords)}" : "",
                extended,
                keyFormat = source.KeyFormat.Name,
                valueFormat = source.ValueFormat.Name,
                topic = source.Topic,
                partitions = partitions.Count,
                replication = partitions is [var first, ..] ? first.Replicas.Count : 0,
                statement = SqlSampledColumns.StatementOf(source),
                queryOffsetSummaries = extended ? await Task.WhenAll(writers.Select(status => OffsetsAsync(status, topics))) : [],
                sourceConstraints = readers.Select(status => catalog.Queries[status.Id].Plan.Sink?.Name).OfType<string>().Distinct(),

                // ksqlDB's clients require these two lists, which hold its per-host metrics.
                clusterStatistics = Array.Empty<object>(),
                clusterErrorStats = Array.Empty<object>(),
            });
        }

        return descriptions;

        List<SqlQueryStatus> StatusesOf(IEnumerable<SqlPersistentQuery> queries) =>
            [.. statuses.IntersectBy(queries.Select(static query => query.Id), static status => status.Id)];
    }

    private async Task<object> OffsetsAsync(SqlQueryStatus query, Dictionary<string, TopicDescription> visibleTopics)
    {
        var inputs = catalog.Queries[query.Id].Plan.Sources.Select(source => visibleTopics.GetValueOrDefault(source.Topic))
            .OfType<TopicDescription>().Distinct().ToList();
        var starts = await Admin.Survey.OffsetsAsync(inputs, OffsetSpec.Earliest, cancellation: session.Cancellation);
        var ends = await Admin.Survey.OffsetsAsync(inputs, OffsetSpec.Latest, cancellation: session.Cancellation);

        // The query's group belongs to the service, so the caller needs no permission for it.
        var offsets = await session.Server.Context.Self.Admin
            .ListGroupOffsetsAsync(query.ApplicationId!, cancellation: session.Cancellation);
        var committed = offsets.ToDictionary(static offset => offset.Partition, static offset => offset.Offset);
        return new
        {
            groupId = query.ApplicationId,
            topicSummaries = ends.OrderBy(static end => end.Key.Partition).GroupBy(static end => end.Key.Topic).Select(topic => new
            {
                kafkaTopic = topic.Key,
                offsets = topic.Select(end => new
                {
                    partition = end.Key.Partition,
                    logStartOffset = starts.GetValueOrDefault(end.Key),
                    logEndOffset = end.Value,
                    consumerOffset = committed.GetValueOrDefault(end.Key),
                }),
            }),
        };
    }
}
