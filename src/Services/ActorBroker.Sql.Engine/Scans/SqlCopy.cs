using System.Globalization;
using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>A one-off INSERT INTO … SELECT. It is not atomic: records that were written before a failure remain.</summary>
internal sealed class SqlCopy(SqlCopyEncoder encoder, string? source, NewTopic target, bool createsTopic, SqlQueryContext context)
{
    private static readonly string[] Properties = ["PARTITIONS", "REPLICAS", "KEY_FORMAT", "VALUE_FORMAT"];

    private static readonly SqlSourceColumn[] Columns =
        [new("TOPIC", SqlType.String, SqlColumnRole.Value), new("RECORDS", SqlType.BigInt, SqlColumnRole.Value)];

    public static async Task<SqlQueryResult> OpenAsync(
        InsertSelectStatement insert, SqlQueryContext context, CancellationToken cancellation)
    {
        var declared = FindTarget(insert.Target, insert.Properties, context);
        var scan = await SqlScan.OpenAsync(insert.Query, context, cancellation);
        var from = await new SqlTopicScanner(context).FindAsync(scan.Source.Source, cancellation);
        return await PlanAsync(insert.Target, insert.Properties, declared, scan, [from], null, cancellation);
    }

    /// <param name="parsed">The query in the streaming dialect, or null if it is not valid there.</param>
    public static async Task<SqlQueryResult> OpenAsync(
        StandardStatement insert, SelectStatement? parsed, SqlQueryContext context, CancellationToken cancellation)
    {
        var declared = FindTarget(insert.Target!, insert.Properties, context);
        var input = await SqlEngineChoice.OpenStandardAsync(
            insert.Query, parsed, insert.DialectError, context with { InfersFromAllRecords = true, CarriesRecords = true }, cancellation);
        try
        {
            var topics = input.StandardPlan!.Topics.OrderBy(topic => topic != input.StandardPlan.Carried?.Source.Source.Topic);
            var sources = await Task.WhenAll(topics.Select(topic => context.Topics.DescribeAsync(topic, cancellation)));
            input.MaxRows = null;
            var scan = SqlScan.Over(input, insert.Query, context);
            return await PlanAsync(
                insert.Target!, insert.Properties, declared, scan, [.. sources.OfType<SqlTopicSpec>()], input, cancellation);
        }
        catch
        {
            await input.DisposeAsync();
            throw;
        }
    }

    private static SqlSource? FindTarget(SqlName target, SqlList<WithProperty> properties, SqlQueryContext context)
    {
        if (properties.FirstOrDefault(static property => !Properties.Contains(property.Name)) is { } unknown)
        {
            throw new SqlException($"A one-off INSERT accepts {string.Join(", ", Properties)}, but not {unknown.Name}.", unknown.Span);
        }

        var declared = context.Catalog.Sources.ContainsKey(target.Value) ? SqlRowInserter.GetTarget(context.Catalog, target) : null;
        return declared is not null && properties is [var first, ..]
            ? throw new SqlException($"{declared.Name} already defines its topic and formats. Remove {first.Name}.", first.Span)
            : declared;
    }

    /// <param name="sources">The topics that the query reads. A new topic is modelled on the first.</param>
    private static async Task<SqlQueryResult> PlanAsync(
        SqlName target,
        SqlList<WithProperty> properties,
        SqlSource? declared,
        SqlScan scan,
        SqlTopicSpec[] sources,
        SqlQueryResult? input,
        CancellationToken cancellation)
    {
        var (context, name, from) = (scan.Context, declared?.Topic ?? target.Written, sources.FirstOrDefault());
        if (Array.Exists(sources, source => source.Name == name))
        {
            throw new SqlException($"The query reads topic {name}. Insert into another topic.", target.Span);
        }

        var existing = await context.Topics.DescribeAsync(name, cancellation);
        var topic = new NewTopic(
            name, Count("PARTITIONS", existing?.Partitions) ?? from?.Partitions ?? 1, (short)(Count("REPLICAS", existing?.Replicas) ?? -1));
        var encoder = new SqlCopyEncoder(
            scan, new(name, declared, Format("KEY_FORMAT"), Format("VALUE_FORMAT"), topic.Partitions == from?.Partitions));
        var copy = new SqlCopy(encoder, from?.Name, topic, existing is null, context);
        return new(SqlQueryKind.Insert, Columns, scan.Progress, context.Time, copy.RunAsync(CancellationToken.None))
        {
            StandardPlan = input?.StandardPlan,
            Resources = input,
        };

        WithProperty? Find(string key) => properties.FirstOrDefault(property => property.Name == key);

        SqlFormat? Format(string key) => Find(key) is { } property ? SqlFormat.Parse(property.ValueText, property.Span) : null;

        int? Count(string key, int? actual) => Find(key) is not { } property ? actual
            : !short.TryParse(property.ValueText, CultureInfo.InvariantCulture, out var count) || count < 1
                ? throw new SqlException($"{key} must be an integer from 1 to {short.MaxValue}.", property.Span)
            : count == (actual ?? count) ? count
            : throw new SqlException($"Topic {name} already exists with {key}={actual}.", property.Span);
    }

    private async IAsyncEnumerable<IEnumerable<SqlResultRow>> RunAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        encoder = await encoder.SettleTypesAsync(cancellation);
        foreach (var part in encoder.Schemas)
        {
            await SqlSchemas.RegisterAsync(part, context.Registry, default, cancellation);
        }

        if (createsTopic)
        {
            await context.Topics.CreateAsync(target, source, cancellation);
        }

        yield return [new([target.Name, await WriteAsync(cancellation)])];
    }

    private async Task<long> WriteAsync(CancellationToken cancellation)
    {
        const int MaxPendingBatches = 8;
        await using var producer = context.Topics.OpenProducer();
        var pending = new Queue<(Task Acknowledged, int Count)>();
        var (sent, written) = (0L, 0L);
        try
        {
            await foreach (var rows in encoder.Rows.ReadAsync(cancellation))
            {
                List<ProducerRecord> records = [.. rows.Select(row => encoder.Encode(row.Values))];
                sent += records.Count;
                pending.Enqueue((Task.WhenAll(records.Select(record => producer.ProduceAsync(record, cancellation))), records.Count));
                await AwaitAsync(MaxPendingBatches);
            }

            await AwaitAsync(0);
            return written;
        }
        catch (Exception error) when (error is FormatException or SqlValueException || (error is SqlException && sent > 0))
        {
            await AwaitAsync(0);
            throw new SqlException($"The INSERT stopped after {written:N0} records, which remain in {target.Name}. {error.Message}");
        }
        catch (KafkaException error) when (written > 0)
        {
            throw new KafkaException(error.Error, $"at least {written:N0} records remain in {target.Name}: {error.Message}", error);
        }

        async Task AwaitAsync(int remaining)
        {
            while (pending.Count > remaining)
            {
                await pending.Peek().Acknowledged;
                written += pending.Dequeue().Count;
            }
        }
    }
}
