using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Matches the result of a persistent query with the stream or table that it writes.</summary>
internal static class SqlSinkRules
{
    public static SqlKeyWindow? WindowOf(SqlQueryPlan plan) => plan.Aggregation switch
    {
        null => plan.PartitionBy is [] ? null : plan.Inputs[0].Source.Window,
        { Window: { } window } => new(window.Kind, window.Kind == SqlKeyWindowKind.Session ? null : window.SizeMs),
        _ => null,
    };

    public static SqlQueryPlan Attach(SqlQueryPlan plan, SqlSource sink, SqlSpan span)
    {
        if (FindProblem(plan, sink) is { } problem)
        {
            throw new SqlException(problem, span);
        }

        var outputs = plan.Outputs.Zip(sink.Columns, static (output, column) => output.Column == column
            ? output
            : new(column, $"CAST({output.Expression} AS {column.Type})"));
        return plan with { Sink = sink with { Text = "" }, Outputs = [.. outputs] };
    }

    private static string? FindProblem(SqlQueryPlan plan, SqlSource sink) => sink switch
    {
        { IsReadOnly: true } => $"{sink.Name} is read-only, because it was created with SOURCE.",
        { IsTable: false } when plan.IsTable => "The result of this query is a table. Use CREATE TABLE ... AS SELECT.",
        { IsTable: true } when !plan.IsTable => "The result of this query is a stream. Use CREATE STREAM ... AS SELECT, or add GROUP BY.",
        _ when plan.Sources.Any(source => source.Topic == sink.Topic) =>
            $"The query would read its own output from topic '{sink.Topic}'. Write to another topic.",
        _ when plan.Sources.FirstOrDefault(static source => source is { IsTable: true, Window: not null }) is { } windowed =>
            $"A persistent query cannot read the windowed table {windowed.Name}. Create a stream on its topic with WINDOW_TYPE.",
        _ when sink.SlotsOf(SqlColumnRole.Header) is not [] => $"{sink.Name} has header columns, which a query cannot write.",
        { ValuePart.Columns: [] } => "The result has no value column. Select one, or copy a key column with AS_VALUE.",
        _ when plan.Outputs.Count != sink.Columns.Count || !plan.Outputs.Zip(sink.Columns).All(Fits) =>
            $"The query returns ({SqlPlanText.Schema(plan.Columns)}), but {sink.Name} has ({SqlPlanText.Schema(sink.Columns)}). "
            + "Use AS, CAST and PARTITION BY to make them match.",
        _ when WindowOf(plan) != sink.Window => $"The keys of the result and of {sink.Name} must have the same window.",
        _ => null,
    };

    private static bool Fits((SqlPlanOutput From, SqlSourceColumn To) pair)
    {
        var (from, to) = (pair.From.Column.Type, pair.To.Type);
        var widens = (from.Kind, to.Kind) is (SqlTypeKind.Decimal, SqlTypeKind.Decimal)
            && from.Scale <= to.Scale && from.Precision - from.Scale <= to.Precision - to.Scale;
        var converts = from != to && pair.To.Role == SqlColumnRole.Value && (widens || IsLiteralOf(pair.From.Expression, to));
        return (converts ? pair.From.Column with { Type = to } : pair.From.Column) == pair.To;
    }

    /// <summary>Returns whether an expression is a literal that INSERT … VALUES would accept for the type.</summary>
    private static bool IsLiteralOf(string expression, SqlType type)
    {
        var syntax = SqlParser.ParseExpression(expression);
        if (syntax.DescendantsAndSelf().Any(static node => node is SqlColumnReference or SqlCall))
        {
            return false;
        }

        try
        {
            new SqlExpressionCompiler(static _ => null, SqlLimits.Default).CompileAs(syntax, type).Evaluate([]);
            return true;
        }
        catch (Exception error) when (error is SqlException or SqlValueException)
        {
            return false;
        }
    }
}
