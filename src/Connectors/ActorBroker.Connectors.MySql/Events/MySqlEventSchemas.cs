using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.History;
using static ActorBroker.Connectors.Debezium.DebeziumSchemas;

namespace ActorBroker.Connectors.MySql.Events;

/// <summary>The schemas of the <c>source</c> field and of the schema change topic.</summary>
internal sealed class MySqlEventSchemas
{
    private const string Prefix = "io.debezium.connector.";

    private static readonly ConnectSchema Text = ConnectSchema.String;
    private static readonly ConnectSchema MaybeText = Text.Optional();
    private static readonly ConnectSchema MaybeTexts = ConnectSchema.Array(Text).Optional();
    private static readonly ConnectSchema Int = ConnectSchema.Int32;
    private static readonly ConnectSchema Long = ConnectSchema.Int64;
    private static readonly ConnectSchema Flag = ConnectSchema.Boolean.Optional();

    private static readonly ConnectSchema Column = Define(
        Prefix + "schema.Column",
        ("name", Text), ("jdbcType", Int), ("nativeType", Int.Optional()), ("typeName", Text), ("typeExpression", MaybeText),
        ("charsetName", MaybeText), ("length", Int.Optional()), ("scale", Int.Optional()), ("position", Int), ("optional", Flag),
        ("autoIncremented", Flag), ("generated", Flag), ("comment", MaybeText), ("defaultValueExpression", MaybeText),
        ("enumValues", MaybeTexts));

    private static readonly ConnectSchema Table = Define(
        Prefix + "schema.Table",
        ("defaultCharsetName", MaybeText), ("primaryKeyColumnNames", MaybeTexts), ("columns", ConnectSchema.Array(Column)),
        ("comment", MaybeText)).Optional();

    private static readonly ConnectSchema Change = Define(Prefix + "schema.Change", ("type", Text), ("id", Text), ("table", Table));

    public MySqlEventSchemas(string connector)
    {
        Source = Define(
            $"{Prefix}{connector}.Source",
            ("version", Text), ("connector", Text), ("name", Text), ("ts_ms", Long), ("snapshot", SnapshotMarker), ("db", Text),
            ("sequence", MaybeText), ("ts_us", Long.Optional()), ("ts_ns", Long.Optional()), ("table", MaybeText), ("server_id", Long),
            ("gtid", MaybeText), ("file", Text), ("pos", Long), ("row", Int), ("thread", Long.Optional()), ("query", MaybeText));
        ChangeKey = Define($"{Prefix}{connector}.SchemaChangeKey", ("databaseName", Text));
        ChangeValue = Define(
            $"{Prefix}{connector}.SchemaChangeValue",
            ("source", Source), ("ts_ms", Long), ("databaseName", MaybeText), ("schemaName", MaybeText), ("ddl", MaybeText),
            ("tableChanges", ConnectSchema.Array(Change)));
    }

    public ConnectSchema Source { get; }

    public ConnectSchema ChangeKey { get; }

    public ConnectSchema ChangeValue { get; }

    public static object?[] Describe(MySqlTableChange? change, bool withComments) => change switch
    {
        { Table: { } table } =>
            [new ConnectStruct(Change, [change.Type, TableChangeJson.IdOf(change.Name), Describe(table, withComments)])],
        { Type: "DROP" } => [new ConnectStruct(Change, [change.Type, TableChangeJson.IdOf(change.Name), null])],
        _ => [],
    };

    private static ConnectStruct Describe(MySqlTable table, bool withComments)
    {
        var columns = table.Columns.Select(object? (column, index) => new ConnectStruct(Column,
        [
            column.Name, column.Type.JdbcType, null, column.TypeName, column.TypeName, column.Charset, column.Length, column.Scale,
                index + 1,
            column.IsOptional, column.IsAutoIncrement, column.IsAutoIncrement, withComments ? column.Comment : null, column.Default,
            column.Labels.Count == 0 ? null : column.Labels.Select(TableChangeJson.QuoteLabel).ToArray<object?>(),
        ]));
        return new(Table, [table.Charset, table.Key.ToArray<object?>(), columns.ToArray(), withComments ? table.Comment : null]);
    }
}
