using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Engine.Planning;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Tests.Scans;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Tests;

/// <summary>A catalog, topics in memory, and a test driver for each persistent query. All data is in partition 0.</summary>
internal sealed class SqlCaseCluster : IDisposable
{
    private readonly Dictionary<string, SqlTopicSpec> topics = [];
    private readonly Dictionary<string, SqlSource> sourcesByTopic = [];
    private readonly Dictionary<string, string> variables = new(StringComparer.OrdinalIgnoreCase);
    private readonly OrderedDictionary<string, RunningQuery> queries = [];
    private readonly FormatTestRegistry registry = new();
    private readonly List<ProducerRecord> log = [];
    private SqlCatalog catalog = SqlCatalog.Empty;

    /// <summary>Gets a context for queries over the records that exist now.</summary>
    public SqlQueryContext Context
    {
        get
        {
            var snapshot = new MemoryTopics();
            foreach (var topic in topics.Values)
            {
                snapshot.Create(topic.Name, topic.Partitions);
            }

            log.ForEach(record => snapshot.Append(record with { Partition = 0 }));
            return snapshot.Context(catalog) with
            {
                Registry = registry,
                FromBeginning = true,
                Tables = (query, _, _) => queries[query.Id].ReadTable().ToAsyncEnumerable(),
            };
        }
    }

    public SqlStatement Parse(string text) => SqlParser.ParseStatement(text, null, variables);

    public async Task ExecuteAsync(string text)
    {
        switch (Parse(text))
        {
            case SetStatement { Name: "auto.offset.reset", Value: "earliest" }:
                // Every case runs with this setting.
                break;
            case DefineStatement define:
                variables[define.Name] = define.Value;
                break;
            case UndefineStatement undefine:
                variables.Remove(undefine.Name);
                break;
            case InsertValuesStatement insert:
                await using (var inserter = new SqlRowInserter(Context, insert.Target))
                {
                    Produce(inserter.ToRecord(insert));
                }

                break;
            case var query when SqlQueries.IsTransient(query, catalog):
                await (await SqlQueries.OpenAsync(query, Context, default)).DisposeAsync();
                break;
            case var statement:
                var planner = new SqlPlanner(catalog, SqlLimits.Default, (topic, _) => Task.FromResult(topics.GetValueOrDefault(topic)))
                {
                    Registry = registry,
                };
                await ApplyAsync(await planner.PlanAsync(statement, text, default));
                break;
        }
    }

    public void Produce(ProducerRecord record)
    {
        Assert.Contains(record.Topic, topics.Keys);
        log.Add(record with { TimestampMs = record.TimestampMs ?? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() });
        Drain();
    }

    public IEnumerable<ConsumeResult> RecordsOf(string topic) => log.Where(record => record.Topic == topic).Select((record, offset) =>
        new ConsumeResult(new(topic, 0), offset, record.TimestampMs!.Value, record.Key, record.Value, record.Headers ?? [], -1));

    public SqlCaseSink SinkOf(string topic)
    {
        var sink = sourcesByTopic[topic];
        var isSession = sink.Window?.Kind == SqlKeyWindowKind.Session;
        return new(SqlSchemaCodec.TypeOf(sink.KeyPart), SqlSchemaCodec.TypeOf(sink.ValuePart), isSession, sink.Window?.SizeMs);
    }

    public void Dispose() => queries.Keys.ToList().ForEach(id => Stop(id));

    private async Task ApplyAsync(SqlCommand command)
    {
        foreach (var part in command.SchemasToRegister)
        {
            await SqlSchemas.RegisterAsync(part, registry, default, default);
        }

        catalog = command.IsEmpty ? catalog : catalog.Apply(SqlCommand.FromJson(command.ToJson()));
        queries.Keys.Except(catalog.Queries.Keys).ToList().ForEach(id => Stop(id));
        if (command.Source is { } source)
        {
            // A topic's records are still compared after its stream or table is dropped.
            sourcesByTopic[source.Topic] = source;
        }

        if (command.TopicToCreate is { } created)
        {
            topics[created.Name] = created;
        }

        if (command.TopicToDelete is { } deleted)
        {
            foreach (var query in queries.Values)
            {
                query.Position -= log.Take(query.Position).Count(record => record.Topic == deleted);
            }

            topics.Remove(deleted);
            log.RemoveAll(record => record.Topic == deleted);
        }

        if (command.Query is { Id: var started })
        {
            // A replaced query continues at its position. Replaying its input without output rebuilds its state.
            var position = Stop(started);
            var query = queries[started] = new(catalog.Queries[started].Plan, registry);
            log[..position].ForEach(record => query.Process(record));
        }

        Drain();
    }

    private int Stop(string id)
    {
        queries.Remove(id, out var query);
        query?.Driver.Dispose();
        return query?.Position ?? 0;
    }

    private void Drain()
    {
        var running = queries.Where(query => !catalog.Queries[query.Key].IsPaused).Select(query => query.Value).ToList();
        while (running.MinBy(query => query.Position) is { } next && next.Position < log.Count)
        {
            log.AddRange(next.Process(log[next.Position]));
        }
    }

    private sealed class RunningQuery
    {
        private readonly SqlQueryPlan plan;
        private readonly SqlTopology compiled;

        public RunningQuery(SqlQueryPlan plan, FormatTestRegistry registry)
        {
            (this.plan, compiled) = (plan, SqlTopology.Build(plan, new(SqlLimits.Default) { Registry = registry }));
            Driver = new(compiled.Topology, new()
            {
                OnError = error => error.Exception is FormatException ? StreamErrorAction.Skip : StreamErrorAction.Fail,
            });
        }

        public TopologyTestDriver Driver { get; }

        public int Position { get; set; }

        public IEnumerable<ProducerRecord> Process(ProducerRecord record)
        {
            Position++;
            if (plan.Sources.Any(source => source.Topic == record.Topic))
            {
                Driver.WriteRaw(record with { Partition = 0 });
            }

            return plan.Sink is not { Topic: var topic } ? [] : Driver.ReadRaw(topic).Select(written =>
                new ProducerRecord(topic, written.Key, written.Value, null, written.TimestampMs) { Headers = [.. written.Headers] });
        }

        public IEnumerable<object?[]> ReadTable()
        {
            var name = compiled.Table!.StoreName;
            var store = (StoreDefinition<SqlKey, object?[]>)compiled.Topology.Stores[name];
            var changelog = store.Changelog.Resolve("test");
            var (keys, values) = (store.KeySerde.ForTopic(changelog, isKey: true), store.ValueSerde.ForTopic(changelog, isKey: false));
            return Driver.StateOf(name, 0).Query(name, new RowQuery { Limit = int.MaxValue }, default)
                .Select(row => compiled.Table.ToRow(new(keys.Deserialize(row.Key), values.Deserialize(row.Value), row.TimestampMs)
                {
                    StartMs = row.StartMs,
                    EndMs = row.EndMs,
                }))
                .OfType<object?[]>();
        }
    }
}
