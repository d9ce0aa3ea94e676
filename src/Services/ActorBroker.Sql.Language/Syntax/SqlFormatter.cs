using System.Text.Json;
using static ActorBroker.Sql.Language.Syntax.SqlExpressionFormatter;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Formats syntax trees as canonical text, which parses to an equal tree.</summary>
internal static class SqlFormatter
{
    private static readonly SqlExpressionFormatter Readable = new(Name);
    private static readonly SqlExpressionFormatter Stored = new(Quote);

    /// <summary>Returns the statement on one line, with a final semicolon.</summary>
    public static string Format(SqlStatement statement) => $"{Statement(statement)};";

    public static string Format(SqlExpression expression) => Readable.Format(expression);

    public static string Format(SqlTypeSyntax type) => Readable.Format(type);

    /// <summary>Returns the duration in the largest unit that represents it exactly.</summary>
    public static string Format(TimeSpan duration)
    {
        long milliseconds = duration.Ticks / TimeSpan.TicksPerMillisecond;
        var (unit, size) = SqlKeywords.TimeUnits.First(unit => milliseconds % unit.Milliseconds == 0);
        return $"{milliseconds / size} {(milliseconds == size ? unit[..^1] : unit)}";
    }

    /// <summary>Quotes all names, so that the text keeps its meaning if a later version reserves more words.</summary>
    public static string FormatForStorage(SqlExpression expression) => Stored.Format(expression);

    /// <summary>Returns a name, in backticks if it needs them.</summary>
    public static string Name(string name)
    {
        bool isPlain = name is [not (>= '0' and <= '9'), ..] && name.All(c => c is (>= 'A' and <= 'Z') or (>= '0' and <= '9') or '_');
        bool isAmbiguous = name is "ALL" or "ARRAY" or "MAP" or "STRUCT" or "STREAMS" or "TABLES" or "FUNCTION" or "CONNECTOR";
        return isPlain && !isAmbiguous && !SqlKeywords.Reserved.Contains(name) ? name : Quote(name);
    }

    public static string Quote(string name) => $"`{name.Replace("`", "``", StringComparison.Ordinal)}`";

    /// <summary>Returns the keywords that an enum member of the syntax tree is named after, such as PRIMARY KEY.</summary>
    public static string Keyword(Enum value) => JsonNamingPolicy.SnakeCaseUpper.ConvertName(value.ToString()).Replace('_', ' ');

    private static string Statement(SqlStatement statement) => statement switch
    {
        SelectStatement s => Query(s),
        StandardStatement s => s.Text.TrimEnd(';'),
        CreateSourceStatement s => Create(s, s.IsSource) + When(s.Columns.Count > 0, $" ({Join(s.Columns, Column)})") + With(s.Properties),
        CreateAsSelectStatement s => $"{Create(s, isSource: false)}{With(s.Properties)} AS {Query(s.Query)}",
        InsertSelectStatement s => $"INSERT INTO {Topic(s.Target)}{With(s.Properties)} {Query(s.Query)}",
        InsertValuesStatement s => $"INSERT INTO {Topic(s.Target)}"
            + When(s.Columns.Count > 0, $" ({Join(s.Columns, column => Name(column.Value))})") + $" VALUES ({Join(s.Values, Format)})",
        DropSourceStatement s => Drop(Keyword(s.Kind), s.IfExists, s.Name) + When(s.DeleteTopic, " DELETE TOPIC"),
        AlterSourceStatement s => $"ALTER {Keyword(s.Kind)} {Name(s.Name.Value)} {Join(s.AddedColumns, c => $"ADD COLUMN {Column(c)}")}",
        CreateTypeStatement s => $"CREATE TYPE {NewName(s.IfNotExists, s.Name)} AS {Format(s.Type)}",
        DropTypeStatement s => Drop("TYPE", s.IfExists, s.Name),
        QueryControlStatement s => $"{Keyword(s.Action)} {(s.QueryId is null ? "ALL" : Name(s.QueryId.Value))}",
        ShowStatement s => $"SHOW {Keyword(s.Target)}{When(s.Extended, " EXTENDED")}",
        DescribeSourceStatement s => $"DESCRIBE {Name(s.Name.Value)}{When(s.Extended, " EXTENDED")}",
        DescribeAllStatement s => $"DESCRIBE {Keyword(s.Kind)}S{When(s.Extended, " EXTENDED")}",
        DescribeFunctionStatement s => $"DESCRIBE FUNCTION {Name(s.Name.Value)}",
        DescribeConnectorStatement s => $"DESCRIBE CONNECTOR {Name(s.Name.Value)}",
        ExplainStatement s => $"EXPLAIN {Statement(s.Statement)}",
        ExplainQueryStatement s => $"EXPLAIN {Name(s.QueryId.Value)}",
        PrintStatement s => $"PRINT {Literal(s.Topic.Value)}{When(s.FromBeginning, " FROM BEGINNING")}"
            + Clause(" INTERVAL", s.Interval) + Clause(" LIMIT", s.Limit),
        SetStatement s => $"SET {Literal(s.Name)} = {Literal(s.Value)}",
        UnsetStatement s => $"UNSET {Literal(s.Name)}",
        AlterSystemStatement s => $"ALTER SYSTEM {Literal(s.Name)} = {Literal(s.Value)}",
        DefineStatement s => $"DEFINE {s.Name} = {Literal(s.Value)}",
        UndefineStatement s => $"UNDEFINE {s.Name}",
        AssertTopicStatement s => Assert(s.Exists, $"TOPIC {Literal(s.Topic)}{With(s.Properties)}", s.Timeout),
        AssertSchemaStatement s => Assert(s.Exists, $"SCHEMA{Clause(" SUBJECT", s.Subject)}{Clause(" ID", s.Id)}", s.Timeout),
        CreateConnectorStatement s =>
            $"CREATE {(s.IsSource ? "SOURCE" : "SINK")} CONNECTOR {NewName(s.IfNotExists, s.Name)}{With(s.Properties)}",
        DropConnectorStatement s => Drop("CONNECTOR", s.IfExists, s.Name),
        _ => throw new ArgumentException($"{statement.GetType().Name} has no text form.", nameof(statement)),
    };

    private static string Create(CreateStatement s, bool isSource) =>
        $"CREATE {When(s.OrReplace, "OR REPLACE ")}{When(isSource, "SOURCE ")}{Keyword(s.Kind)} {NewName(s.IfNotExists, s.Name)}";

    private static string NewName(bool ifNotExists, SqlName name) => When(ifNotExists, "IF NOT EXISTS ") + Name(name.Value);

    private static string Drop(string kind, bool ifExists, SqlName name) => $"DROP {kind} {When(ifExists, "IF EXISTS ")}{Name(name.Value)}";

    private static string Assert(bool exists, string subject, TimeSpan? timeout) =>
        $"ASSERT {When(!exists, "NOT EXISTS ")}{subject}{Clause(" TIMEOUT", timeout)}";

    // The name may refer to a topic, so its case must survive.
    private static string Topic(SqlName name) =>
        name.Written != name.Value && name.Written.Equals(name.Value, StringComparison.OrdinalIgnoreCase) ? name.Written : Name(name.Value);

    private static string Column(ColumnDeclaration column) => $"{Name(column.Name)} {Format(column.Type)}"
        + When(column.Constraint != ColumnConstraint.None, $" {Keyword(column.Constraint)}")
        + When(column.HeaderKey is not null, $"({Literal(column.HeaderKey)})");

    private static string With(SqlList<WithProperty> properties) =>
        When(properties.Count > 0, $" WITH ({Join(properties, property => $"{Name(property.Name)}={Literal(property.Value)}")})");

    private static string Query(SelectStatement query) => string.Concat(
        $"SELECT {When(query.Distinct, "DISTINCT ")}{Join(query.Items, Item)} FROM {Source(query.From)}",
        string.Concat(query.Joins.Select(j => $" {Keyword(j.Kind)} JOIN {Source(j.Source)}{Within(j.Within)} ON {Format(j.On)}")),
        Window(query.Window),
        Clause(" WHERE", query.Where),
        When(query.GroupBy.Count > 0, $" GROUP BY {Join(query.GroupBy, Format)}"),
        When(query.PartitionBy.Count > 0, $" PARTITION BY {Join(query.PartitionBy, Format)}"),
        Clause(" HAVING", query.Having),
        When(query.OrderBy.Count > 0, $" ORDER BY {Join(query.OrderBy, Ordering)}"),
        When(query.Emit != SqlEmit.None, $" EMIT {Keyword(query.Emit)}"),
        Clause(" LIMIT", query.Limit));

    private static string Item(SelectItem item) => item switch
    {
        SelectExpression value => Format(value.Expression) + Alias(value.Alias),
        SelectAllFields fields => $"{Format(fields.Target)}->*",
        SelectAllColumns { Qualifier: { } source } => $"{Name(source)}.*",
        _ => "*",
    };

    private static string Source(SourceClause source) => Topic(source.Name) + Alias(source.Alias);

    private static string Alias(string? alias) => alias is null ? "" : $" AS {Name(alias)}";

    private static string Within(WithinClause? within) => within is var (before, after, grace)
        ? $" WITHIN {(before == after ? Format(before) : $"({Format(before)}, {Format(after)})")}{Clause(" GRACE PERIOD", grace)}"
        : "";

    private static string Window(WindowClause? window) => window is var (kind, size, advance, retention, grace)
        ? $" WINDOW {Keyword(kind)} ({When(kind != SqlWindowKind.Session, "SIZE ")}{Format(size)}{Clause(", ADVANCE BY", advance)}"
            + $"{Clause(", RETENTION", retention)}{Clause(", GRACE PERIOD", grace)})"
        : "";

    private static string Ordering(OrderByItem item) => Format(item.Expression) + When(item.Descending, " DESC")
        + When(item.NullsFirst == true, " NULLS FIRST") + When(item.NullsFirst == false, " NULLS LAST");

    private static string Clause(string keyword, object? value) => value switch
    {
        null => "",
        SqlExpression expression => $"{keyword} {Format(expression)}",
        TimeSpan duration => $"{keyword} {Format(duration)}",
        _ => $"{keyword} {Literal(value)}",
    };
}
