using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Chains the steps of a plan. It makes no decisions of its own, so a stored plan always gets the same state.</summary>
internal sealed class SqlTopologyBuilder(SqlQueryPlan plan, SqlTopologyOptions options)
{
    private readonly StreamBuilder builder = new();
    private readonly SqlPlanCompiler compiler = new(plan, plan.Row, options);

    public SqlTopology Build()
    {
        var rows = Read(0);
        for (var i = 0; i < plan.Joins.Count; i++)
        {
            rows = new SqlJoinOperator(plan, i, compiler).Build(rows, Read(i + 1));
        }

        rows = Rekey(Explode(Filter(rows)));
        SqlMaterialization? table = null;
        if (plan.Aggregation is { } step)
        {
            var aggregation = new SqlAggregateOperator(plan, compiler, options);
            var project = Projection(new(plan, step.Row, options));
            rows = aggregation.Build(rows).SelectValues(project);
            table = new(plan, (key, state) => project(key, aggregation.Finish(key, state)));
        }
        else
        {
            rows = rows.SelectValues(Projection(compiler));
            if (plan.Store is { } store)
            {
                // A table filter drops the tombstones of keys that have no row.
                var stored = rows.StoredAs(store);
                rows = (plan.Where is null ? stored : stored.Where(static (_, _) => true)).Changelog();
                table = new(plan, static (_, row) => row);
            }
        }

        if (plan.Sink is { } sink)
        {
            Write(rows, sink);
        }
        else if (options.OnRow is not null)
        {
            rows.ForEach(Push);
        }

        return new(builder.Build(), table);
    }

    private KStream<SqlKey, object?[]> Read(int input) =>
        SqlSourceProcessor.Read(builder, plan.Inputs[input], plan.Row.Count, options.Registry);

    private KStream<SqlKey, object?[]> Filter(KStream<SqlKey, object?[]> rows)
    {
        if (plan.Where is null)
        {
            return rows;
        }

        var condition = compiler.Value(plan.Where);
        return plan.Inputs[0].Source.IsTable
            ? rows.SelectValues((_, row) => row is not null && condition(row) is true ? row : null!)
            : rows.Where((_, row) => row is not null && condition(row) is true);
    }

    private KStream<SqlKey, object?[]> Explode(KStream<SqlKey, object?[]> rows)
    {
        var functions = plan.TableFunctions.Zip(plan.Row.TakeLast(plan.TableFunctions.Count), compiler.TableFunction).ToArray();
        return functions is [] ? rows : rows.SelectManyValues((_, row) => row is null ? [] : Zip(row));

        IEnumerable<object?[]> Zip(object?[] row)
        {
            long size = 0;
            var results = Array.ConvertAll(functions, function => compiler.Measure(function(row), ref size));
            return Enumerable.Range(0, results.Max(static items => items.Count)).Select(
                object?[] (i) => [.. row.AsSpan(..^results.Length), .. results.Select(items => items.ElementAtOrDefault(i))]);
        }
    }

    private KStream<SqlKey, object?[]> Rekey(KStream<SqlKey, object?[]> rows)
    {
        if (plan.PartitionBy is null)
        {
            return rows;
        }

        var evaluate = compiler.Values(plan.PartitionBy);
        var keySlots = plan.Inputs[0].Source.SlotsOf(SqlColumnRole.Key);
        var fromKey = plan.PartitionBy
            .Select(text => compiler.ReadsOf(text).All(keySlots.Contains) ? compiler.Value(text) : null).ToArray();
        return rows.SelectKey((key, row) => (row is null ? TombstoneKey(key) : SqlKey.Of(evaluate(row), key))!);

        // A record without a value has NULL in the key columns that come from the value.
        SqlKey? TombstoneKey(SqlKey? key)
        {
            if (plan.IsLegacy && (key is null || fromKey.Contains(null)))
            {
                return null;
            }

            var row = new object?[plan.Row.Count];
            for (var i = 0; i < keySlots.Length; i++)
            {
                row[keySlots[i]] = key?[i];
            }

            return SqlKey.Of(Array.ConvertAll(fromKey, column => column?.Invoke(row)), key);
        }
    }

    private Func<SqlKey?, object?[]?, object?[]> Projection(SqlPlanCompiler scope)
    {
        // A stored key column is the record's key, even if the side of a join that it names is missing.
        var columns = plan.Outputs
            .Select(output =>
                (Key: plan.Sink is null ? null : output.KeyIndex, Evaluate: scope.Value(output.Expression, output.Column.Type)))
            .ToArray();
        return (key, row) =>
        {
            if (row is null)
            {
                return null!;
            }

            var result = new object?[columns.Length];
            long size = 0;
            for (var i = 0; i < result.Length; i++)
            {
                result[i] = columns[i].Key is { } index ? key?[index] : scope.Measure(columns[i].Evaluate(row), ref size);
            }

            return result;
        };
    }

    private void Write(KStream<SqlKey, object?[]> rows, SqlSource sink)
    {
        var slots = sink.SlotsOf(SqlColumnRole.Value);
        var writer = sink.ValuePart.CreateWriter(options.Registry, slots);
        if (SqlTimestamps.Extractor(sink) is { } extract)
        {
            var slot = sink.TimestampSlot;
            rows = rows.ProcessValues(() => new MapProcessor<SqlKey, object?[], SqlKey, object?[]>(
                (in record) => record.HasValue ? record with { TimestampMs = extract(record.Value[slot]) } : record));
        }

        if (slots.Length <= 1)
        {
            rows = rows.SelectValues((_, row) => row is null || writer.IsNull(row) ? null! : row);
        }

        var values = StreamSerdes.Create<object?[]>(
            (row, output) => writer.Write(row, output), static _ => throw new NotSupportedException("A sink is only written."));
        rows.WithSerdes(SqlKeySerdes.ForTopic(sink, options.Registry), values).To(sink.Topic);
    }

    private void Push(SqlKey key, object?[]? row)
    {
        if (row is not null)
        {
            options.OnRow!(row, false);
        }
        else if (plan.IsTable)
        {
            options.OnRow!([.. plan.Outputs.Select(output => output.KeyIndex is { } index ? key[index] : null)], true);
        }
    }
}
