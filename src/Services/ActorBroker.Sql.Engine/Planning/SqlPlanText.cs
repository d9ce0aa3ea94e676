using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Describes a plan for EXPLAIN, with one line for each step in the order of execution.</summary>
internal static class SqlPlanText
{
    public static string Describe(SqlQueryPlan plan) =>
        string.Concat(Steps(plan).Where(static step => step.Text is not null).Select(static step => $"{step.Name,-13}{step.Text}\n"));

    public static string Duration(long milliseconds) => SqlFormatter.Format(TimeSpan.FromMilliseconds(milliseconds));

    public static string Schema(IEnumerable<SqlSourceColumn> columns) => Join(columns.Select(
        static column => $"{SqlFormatter.Name(column.Name)} {column.Type}{(column.Role == SqlColumnRole.Key ? " KEY" : "")}"));

    /// <summary>Returns a bound expression as a user would write it.</summary>
    public static string Show(SqlExpression bound, bool qualify) => SqlFormatter.Format(bound.Rewrite(node =>
        node is SqlColumnReference column && (!qualify || column.Qualifier == SqlQueryScope.Computed)
            ? column with { Qualifier = null }
            : null));

    private static IEnumerable<(string Name, string? Text)> Steps(SqlQueryPlan plan)
    {
        yield return ("SOURCE", Describe(plan.Inputs[0]));
        foreach (var (join, input) in plan.Joins.Zip(plan.Inputs.Skip(1)))
        {
            yield return ("REPARTITION", join.Left.Repartitions ? Text(join.Left.Key) : null);
            yield return ("SOURCE", Describe(input));
            yield return ("REPARTITION", join.Right.Repartitions ? Text(join.Right.Key) : null);
            yield return ("JOIN", $"{Text(join.Left.Key)} = {Text(join.Right.Key)}: {Describe(join)}");
        }

        yield return ("FILTER", Text(plan.Where));
        yield return ("FLAT MAP", Named(plan.TableFunctions, plan.Row.TakeLast(plan.TableFunctions.Count)));
        yield return ("KEY", plan.PartitionBy is null ? null : Join(plan.PartitionBy.Select(Text).DefaultIfEmpty("NULL")));
        if (plan.Aggregation is { } step)
        {
            yield return ("REPARTITION", step.Repartitions ? Join(step.Keys.Select(Text)) : null);
            yield return ("WINDOW", step.Window is null ? null : Describe(step.Window));
            yield return ("AGGREGATE", Named([.. step.Keys, .. step.Calls], step.Row));
            yield return ("FILTER", Text(step.Having));
        }

        yield return ("PROJECT", Join(plan.Outputs.Select(output => Text(output.Expression))));
        yield return ("RESULT", Schema(plan.Columns));
        yield return ("SINK", plan.Sink is null ? null : Describe(plan.Sink));

        string? Text(string? stored) => stored is null ? null : Show(SqlParser.ParseExpression(stored), plan.Joins.Count > 0);

        string? Named(IReadOnlyList<string> texts, IEnumerable<SqlPlanField> fields) =>
            texts is [] ? null : Join(texts.Zip(fields, (text, field) => $"{Text(text)} AS {field.Name}"));
    }

    private static string Describe(SqlSource source) =>
        $"{source.Kind} {source.Name} (topic {source.Topic}, key {source.KeyFormat.Name}, value {source.ValueFormat.Name})";

    private static string Describe(SqlPlanInput input)
    {
        var fields = input.Source.RowFields;
        return $"{Describe(input.Source)}, reading {Join(input.Reads.Select(slot => fields[slot].Name).DefaultIfEmpty("no columns"))}";
    }

    private static string Describe(SqlJoinStep join)
    {
        var kind = (join.Left.KeepsUnmatched, join.Right.KeepsUnmatched) switch
        {
            (true, true) => "full",
            (true, false) => "left",
            (false, true) => "right",
            _ => "inner",
        };
        return join switch
        {
            { Within: { } within } => $"{kind} stream-stream join, from {Duration(within.BeforeMs)} before to "
                + $"{Duration(within.AfterMs)} after, grace period {Duration(within.GraceMs)}",
            { Method: SqlJoinMethod.StreamTable } => $"{kind} stream-table join",
            { Method: SqlJoinMethod.TableTable } => $"{kind} table-table join",
            _ => $"{kind} foreign-key join",
        };
    }

    private static string Describe(SqlWindowStep window) => $"{window.Kind} {Duration(window.SizeMs)}"
        + (window.Kind == SqlKeyWindowKind.Hopping ? $" every {Duration(window.AdvanceMs)}" : "")
        + $", grace period {Duration(window.GraceMs)}, retention {Duration(window.RetentionMs)}"
        + (window.EmitsFinal ? ", final results only" : "");

    private static string Join(IEnumerable<string?> items) => string.Join(", ", items);
}
