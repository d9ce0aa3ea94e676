using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

internal sealed record SqlExpandedColumn(string Name, SqlExpression Bound, SqlSpan Span);

/// <summary>Expands the stars in a SELECT list and names its columns.</summary>
internal sealed class SqlSelectExpander(SqlQueryScope scope, bool isPersistent)
{
    private readonly HashSet<string> taken = [.. scope.Sources.SelectMany(static source => source.Names)];
    private int nextNumber;
    private long expandedSize;

    /// <param name="newKeys">The bound expressions of PARTITION BY, if the query has that clause.</param>
    public List<SqlExpandedColumn> Expand(
        SqlList<SelectItem> items, SqlExpression[]? newKeys, Func<SqlExpression, SqlExpression> bind, Func<SqlExpression, SqlType> typeOf)
    {
        taken.UnionWith(items.OfType<SelectExpression>().Select(static item => item.Alias).OfType<string>());
        var unselectedKeys = newKeys?.Except(items.OfType<SelectExpression>().Select(item => bind(item.Expression))).ToArray();
        var columns = items.SelectMany(item => item switch
        {
            SelectExpression single => [Single(bind(single.Expression), single.Alias, item.Span)],
            SelectAllFields all => Fields(bind(all.Target), typeOf(bind(all.Target)), item.Span),
            _ => Star((SelectAllColumns)item, unselectedKeys),
        });
        var names = new HashSet<string>();
        return
        [
            .. columns.Select(column => names.Add(column.Name)
                ? column
                : throw new SqlException($"The result has two columns named {column.Name}. Rename one with AS.", column.Span)),
        ];
    }

    private IEnumerable<SqlExpandedColumn> Fields(SqlExpression target, SqlType type, SqlSpan span)
    {
        // The plan repeats the target for each field.
        expandedSize += (long)type.Fields.Length * SqlFormatter.Format(target).Length;
        scope.Limits.StatementSize.Check(expandedSize, "The statement, with ->* expanded,", span);
        return type.Kind == SqlTypeKind.Struct
            ? type.Fields.Select(field => new SqlExpandedColumn(field.Name, new SqlFieldAccess(target, field.Name) { Span = span }, span))
            : throw new SqlException($"->* requires a STRUCT, not {type}.", span);
    }

    private SqlExpandedColumn Single(SqlExpression bound, string? alias, SqlSpan span) => new(alias ?? NameOf(bound), bound, span);

    private IEnumerable<SqlExpandedColumn> Star(SelectAllColumns star, SqlExpression[]? newKeys)
    {
        var isJoin = scope.Sources.Count > 1;
        var columns = (
            from source in star.Qualifier is null ? scope.Sources : [scope.SourceNamed(star.Qualifier, star.Span)]
            from name in NamesOf(source.Source, keysLast: newKeys is not null && !isJoin, withBounds: isJoin || !isPersistent)
            let column = new SqlColumnReference(source.Qualifier, name) { Span = star.Span }
            select new SqlExpandedColumn(isJoin ? $"{source.Alias}_{name}" : name, column, star.Span)).ToList();
        if (isJoin && star.Qualifier is not null)
        {
            return columns;
        }

        var keys = newKeys ?? (scope.SyntheticKey is { } synthetic ? [synthetic] : []);
        return keys.Select(key => columns.Find(column => column.Bound == key) ?? ImplicitKey(key, star.Span)).Union(columns);
    }

    /// <summary>A stored column cannot have the name of a pseudo column, so such a key is named like an expression.</summary>
    private SqlExpandedColumn ImplicitKey(SqlExpression key, SqlSpan span) =>
        Single(key, null, span) is var column && isPersistent && SqlColumnRules.IsReserved(column.Name)
            ? column with { Name = Reserve(_ => $"KSQL_COL_{nextNumber++}") }
            : column;

    private static string[] NamesOf(SqlSource source, bool keysLast, bool withBounds)
    {
        var names = source.Columns.ToLookup(static column => column.Role == SqlColumnRole.Key, static column => column.Name);
        var bounds = withBounds && source.Window is not null ? SqlSource.WindowBounds.Select(static bound => bound.Name) : [];
        return keysLast ? [.. bounds, .. names[false], .. names[true]] : [.. names[true], .. bounds, .. names[false]];
    }

    private string NameOf(SqlExpression bound) => bound switch
    {
        SqlColumnReference { Qualifier: not SqlQueryScope.Computed } column =>
            scope.CountSourcesWith(column.Name) > 1 ? $"{column.Qualifier}_{column.Name}" : column.Name,
        SqlColumnReference column when column == scope.SyntheticKey || SqlQueryScope.IsWindowBound(column.Name) => column.Name,
        SqlFieldAccess access => Reserve(attempt => attempt == 0 ? access.Field : $"{access.Field}_{attempt}"),
        _ => Reserve(_ => $"KSQL_COL_{nextNumber++}"),
    };

    private string Reserve(Func<int, string> candidate) => Enumerable.Range(0, int.MaxValue).Select(candidate).First(taken.Add);
}
