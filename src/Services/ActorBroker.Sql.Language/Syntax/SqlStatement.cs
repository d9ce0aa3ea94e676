using System.Globalization;

namespace ActorBroker.Sql.Language.Syntax;

internal abstract record SqlStatement : SqlNode
{
    /// <summary>Gets the statement as it was written, with variables substituted and a final semicolon.</summary>
    public string Text { get; init; } = "";

    public virtual bool Equals(SqlStatement? other) => base.Equals(other);

    public override int GetHashCode() => base.GetHashCode();
}

internal enum SqlSourceKind { Stream, Table }

/// <summary>One entry of a WITH clause. The parser rejects duplicates.</summary>
/// <param name="Name">The name, in upper case except in CREATE CONNECTOR.</param>
/// <param name="Value">Null, or a string, bool, int, long or double.</param>
internal sealed record WithProperty(string Name, object? Value) : SqlNode
{
    public string ValueText => Value is bool flag ? (flag ? "true" : "false") : Convert.ToString(Value, CultureInfo.InvariantCulture) ?? "";
}

internal enum ColumnConstraint { None, Key, PrimaryKey, Headers, Header }

/// <param name="HeaderKey">The argument of <c>HEADER('k')</c>.</param>
internal sealed record ColumnDeclaration(string Name, SqlTypeSyntax Type, ColumnConstraint Constraint, string? HeaderKey) : SqlNode;

/// <summary>What the two forms of CREATE STREAM and CREATE TABLE have in common.</summary>
internal abstract record CreateStatement(SqlSourceKind Kind, SqlName Name, SqlList<WithProperty> Properties) : SqlStatement
{
    public bool OrReplace { get; init; }

    public bool IfNotExists { get; init; }
}

/// <param name="IsSource">Whether the statement has the SOURCE keyword, which makes the stream or table read-only.</param>
internal sealed record CreateSourceStatement(
    SqlSourceKind Kind, SqlName Name, SqlList<WithProperty> Properties, SqlList<ColumnDeclaration> Columns, bool IsSource)
    : CreateStatement(Kind, Name, Properties);

internal sealed record CreateAsSelectStatement(SqlSourceKind Kind, SqlName Name, SqlList<WithProperty> Properties, SelectStatement Query)
    : CreateStatement(Kind, Name, Properties);

internal sealed record InsertSelectStatement(SqlName Target, SqlList<WithProperty> Properties, SelectStatement Query) : SqlStatement;

/// <param name="Columns">Empty if the statement lists no columns.</param>
internal sealed record InsertValuesStatement(SqlName Target, SqlList<SqlName> Columns, SqlList<SqlExpression> Values) : SqlStatement;

internal sealed record DropSourceStatement(SqlSourceKind Kind, SqlName Name, bool IfExists, bool DeleteTopic) : SqlStatement;

internal sealed record AlterSourceStatement(SqlSourceKind Kind, SqlName Name, SqlList<ColumnDeclaration> AddedColumns) : SqlStatement;

internal sealed record CreateTypeStatement(SqlName Name, SqlTypeSyntax Type, bool IfNotExists) : SqlStatement;

internal sealed record DropTypeStatement(SqlName Name, bool IfExists) : SqlStatement;

internal enum QueryControlAction { Terminate, Pause, Resume }

/// <param name="QueryId">Null for ALL.</param>
internal sealed record QueryControlStatement(QueryControlAction Action, SqlName? QueryId) : SqlStatement;

internal enum ShowTarget
{
    Streams,
    Tables,
    Queries,
    Topics,
    AllTopics,
    Functions,
    Types,
    Properties,
    Variables,
    Connectors,
    SourceConnectors,
    SinkConnectors,
    ConnectorPlugins,
}

internal sealed record ShowStatement(ShowTarget Target, bool Extended) : SqlStatement;

internal sealed record DescribeSourceStatement(SqlName Name, bool Extended) : SqlStatement;

/// <summary>DESCRIBE STREAMS or DESCRIBE TABLES.</summary>
internal sealed record DescribeAllStatement(SqlSourceKind Kind, bool Extended) : SqlStatement;

internal sealed record DescribeFunctionStatement(SqlName Name) : SqlStatement;

internal sealed record DescribeConnectorStatement(SqlName Name) : SqlStatement;

internal sealed record ExplainStatement(SqlStatement Statement) : SqlStatement;

internal sealed record ExplainQueryStatement(SqlName QueryId) : SqlStatement;

/// <param name="Topic">The topic. Its case is preserved.</param>
internal sealed record PrintStatement(SqlName Topic, bool FromBeginning, long? Interval, long? Limit) : SqlStatement;

internal sealed record SetStatement(string Name, string Value) : SqlStatement;

internal sealed record UnsetStatement(string Name) : SqlStatement;

internal sealed record AlterSystemStatement(string Name, string Value) : SqlStatement;

/// <param name="Name">The name as it was written. Variables are case-insensitive.</param>
internal sealed record DefineStatement(string Name, string Value) : SqlStatement;

internal sealed record UndefineStatement(string Name) : SqlStatement;

internal sealed record AssertTopicStatement(string Topic, SqlList<WithProperty> Properties, bool Exists, TimeSpan? Timeout) : SqlStatement;

internal sealed record AssertSchemaStatement(string? Subject, int? Id, bool Exists, TimeSpan? Timeout) : SqlStatement;

internal sealed record CreateConnectorStatement(SqlName Name, bool IsSource, SqlList<WithProperty> Properties, bool IfNotExists)
    : SqlStatement;

internal sealed record DropConnectorStatement(SqlName Name, bool IfExists) : SqlStatement;
