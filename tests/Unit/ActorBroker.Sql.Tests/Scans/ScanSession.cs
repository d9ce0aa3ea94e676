using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Planning;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Scans;

/// <summary>Runs statements on topics in memory.</summary>
internal sealed class ScanSession
{
    public ScanSession() => Context = Topics.Context(SqlCatalog.Empty) with { Registry = Registry };

    public MemoryTopics Topics { get; } = new();

    public FormatTestRegistry Registry { get; } = new();

    public SqlQueryContext Context { get; set; }

    public SqlQueryResult Last { get; private set; } = null!;

    /// <summary>Appends values without keys, one second apart.</summary>
    public void Fill(string topic, params IEnumerable<string?> values)
    {
        Topics.Create(topic, 1);
        foreach (var (index, value) in values.Index())
        {
            Topics.Append(new(topic, null, value) { TimestampMs = 1000L * index });
        }
    }

    public async Task ExecuteAsync(string script)
    {
        foreach (var statement in SqlParser.ParseScript(script))
        {
            if (statement is InsertValuesStatement insert)
            {
                await SqlRowInserter.InsertAsync(insert, Context, default);
                continue;
            }

            var planner = new SqlPlanner(Context.Catalog, Context.Limits, Topics.DescribeAsync)
            {
                Registry = Registry, SampleTopic = new SqlTopicInference(Context).SampleAsync,
            };
            var command = await planner.PlanAsync(statement, statement.Text, default);
            Context = Context with { Catalog = Context.Catalog.Apply(command) };
            if (command.TopicToCreate is { } topic)
            {
                Topics.Create(topic.Name, topic.Partitions);
            }
        }
    }

    public async Task<List<object?[]>> RowsAsync(string sql)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var result = Last = await SqlQueries.OpenAsync(SqlParser.ParseStatement(sql), Context, deadline.Token);
        return await result.ReadAsync(deadline.Token).SelectMany(static batch => batch).Select(static row => row.Values).ToListAsync();
    }

    public async Task<string> QueryAsync(string sql) =>
        string.Join("; ", (await RowsAsync(sql)).Select(static row => string.Join(' ', row.Select(SqlValues.ToText))));
}
