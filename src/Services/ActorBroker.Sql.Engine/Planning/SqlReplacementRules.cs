using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Decides whether CREATE OR REPLACE can keep the existing records and state.</summary>
internal static class SqlReplacementRules
{
    public static void Check(SqlSource old, SqlSource next, SqlSpan span) => Require(
        old,
        span,
        (!old.IsReadOnly && !next.IsReadOnly, "a SOURCE stream or table"),
        (old.Topic == next.Topic, "the topic"),
        ((old.KeyFormat, old.ValueFormat with { SchemaId = null }) == (next.KeyFormat, next.ValueFormat with { SchemaId = null }),
            "the formats"),
        (old.Window == next.Window, "the window"),
        ((old.TimestampColumn, old.TimestampFormat) == (next.TimestampColumn, next.TimestampFormat), "the TIMESTAMP column"),
        (old.KeyPart.Columns.SequenceEqual(next.KeyPart.Columns), "the key"),
        (old.Columns.SequenceEqual(next.Columns.Take(old.Columns.Count)), "existing columns; it can only append new ones"));

    public static void Check(SqlQueryPlan old, SqlQueryPlan next, SqlSpan span)
    {
        var (before, after) = (old.Aggregation, next.Aggregation);
        Require(
            old.Sink!,
            span,
            (Same(old.Sources.Select(static source => source.Name), next.Sources.Select(static source => source.Name)), "the sources"),
            (Same(old.Joins, next.Joins), "the joins"),
            (old.Joins is [] || (Same(old.Row, next.Row) && old.Inputs.Zip(next.Inputs).All(ReadsNothingNew)),
                "the columns that a join stores"),
            (Same(old.PartitionBy, next.PartitionBy), "PARTITION BY"),
            (Same(before?.Keys, after?.Keys) && before?.Repartitions == after?.Repartitions, "GROUP BY"),
            (Same(before?.Calls, after?.Calls) && Same(before?.Arguments, after?.Arguments), "the aggregate functions"),
            (before?.Window == after?.Window, "the window or EMIT"),
            ((old.Store, before?.Name) == (next.Store, after?.Name), "the stores"));
    }

    private static bool ReadsNothingNew((SqlPlanInput Old, SqlPlanInput Next) input) => !input.Next.Reads.Except(input.Old.Reads).Any();

    private static bool Same<T>(IEnumerable<T>? old, IEnumerable<T>? next) =>
        old is null ? next is null : next is not null && old.SequenceEqual(next);

    private static void Require(SqlSource source, SqlSpan span, params ReadOnlySpan<(bool Holds, string Subject)> rules)
    {
        foreach (var (holds, subject) in rules)
        {
            if (!holds)
            {
                throw new SqlException($"CREATE OR REPLACE cannot change {subject}. Drop {source.Name} and create it again.", span);
            }
        }
    }
}
