using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Connectors.MySql.Capture;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.History;

namespace ActorBroker.Connectors.Tests.MySql;

/// <summary>Freezes docs/formats/mysql-schema-history.md.</summary>
public sealed class SchemaHistoryFormatTests
{
    private const string Ddl =
        "CREATE TABLE bins (code DECIMAL(6,1) NOT NULL UNIQUE, size ENUM('s','x,l') DEFAULT 's') WITH SYSTEM VERSIONING";

    private const string Entry = """
        {"source": {"server": "p"}, "databaseName": "depot", "snapshotEntries": 1,
         "position": {"ts_sec": 0, "file": "b.000002", "pos": 40, "gtids": "0-1-8", "snapshot": "INITIAL", "snapshot_completed": false},
         "ddl": "CREATE TABLE bins (code DECIMAL(6,1) NOT NULL UNIQUE, size ENUM('s','x,l') DEFAULT 's') WITH SYSTEM VERSIONING",
         "tableChanges": [{"type": "CREATE", "id": "\"depot\".\"bins\"", "table": {
           "defaultCharsetName": "latin1", "primaryKeyColumnNames": ["code"], "attributes": [],
           "hasUniqueKeys": true, "keyIsSubstitute": true, "systemVersioned": true, "columns": [
           {"name": "code", "jdbcType": 3, "typeName": "DECIMAL", "typeExpression": "DECIMAL", "length": 6, "scale": 1, "position": 1,
            "optional": false, "autoIncremented": false, "generated": false, "hasDefaultValue": false, "enumValues": []},
           {"name": "size", "jdbcType": 1, "typeName": "ENUM", "typeExpression": "ENUM", "charsetName": "latin1", "length": 1,
            "position": 2, "optional": true, "autoIncremented": false, "generated": false, "hasDefaultValue": true,
            "defaultValueExpression": "s", "enumValues": ["'s'", "'x\\,l'"]}]}}]}
        """;

    private static readonly BinlogPosition Position = new("b.000002", 40, "0-1-8");

    private readonly SchemaHistory history = new("p", true, static () => new(0, "latin1"), TimeProvider.System);

    [Fact]
    public void An_entry_is_written_in_the_frozen_form()
    {
        var session = new DdlSession("depot", IsMariaDb: true);
        var keys = """ "uniqueKeys": [{"name": "code", "columns": ["code"]}], "attributes" """;
        AssertWrites(history.Catalog.ApplyOrForget(DdlParser.Parse(Ddl, session), session, out _), Entry.Replace("\"attributes\"", keys));
    }

    [Fact]
    public void The_frozen_entry_is_read_without_loss()
    {
        history.Recover(Encoding.UTF8.GetBytes(Entry), Position);
        var table = Assert.Single(history.Catalog.Tables);
        Assert.Equal(["s", "x,l"], table.Columns[1].Labels);
        AssertWrites([new("depot", "bins", Ddl, new("CREATE", table.Name, table))]);
    }

    [Fact]
    public void The_frozen_keys_and_former_names_are_read_without_loss()
    {
        var entry = Entry.Replace("\"position\": 2,", """ "position": 2, "formerNames": ["kind"], """).Replace("\"attributes\"", """
            "uniqueKeys": [{"name": "code", "columns": ["code"]}], "origins": ["depot.boxes"], "foreignKeys": [{"name": "up",
            "parentDatabase": "depot", "parentTable": "racks", "parentColumns": ["id"], "onDelete": "CASCADE", "onUpdate": null}],
            "attributes"
            """);
        history.Recover(Encoding.UTF8.GetBytes(entry), Position);

        var table = Assert.Single(history.Catalog.Tables);
        AssertWrites([new("depot", "bins", Ddl, new("CREATE", table.Name, table))], entry);
    }

    [Theory]
    [InlineData("""
        {"ts_sec":5,"file":"b.000002","pos":40,"gtids":"0-1-8","server_id":1,"event":2,"row":3,"partial_gtid":"0-1-9",
         "statements_counted":false}
        """)]
    [InlineData("""
        {"ts_sec":5,"file":"b.000002","pos":40,"snapshot":"INITIAL","snapshot_completed":false,
         "snapshot_cursor":"{\"Tables\":\"AB\",\"Table\":1,\"LastKey\":[\"37\"],\"Next\":\"depot.bins(code)\"}"}
        """)]
    [InlineData("""{"ts_sec":5,"file":"b.000002","pos":40,"binlog_server":"1","binlog_created":"b.000002@1798550436"}""")]
    public void The_frozen_offsets_are_read_without_loss(string json)
    {
        var stored = JsonNode.Parse(json)!.AsObject().ToDictionary(static member => member.Key, static member =>
            member.Value!.AsValue() is var value && value.TryGetValue(out long number) ? number
            : value.TryGetValue(out bool flag) ? flag
            : (object?)value.GetValue<string>());
        Assert.Equal(stored, BinlogOffset.Parse(stored).Store());
    }

    [Fact]
    public void A_snapshot_of_Debezium_can_have_the_same_table_in_several_databases()
    {
        foreach (var database in new[] { "shard1", "shard2" })
        {
            var entry = JsonNode.Parse(Entry.Replace("depot", database))!.AsObject();
            entry.Remove("snapshotEntries");
            history.Recover(Encoding.UTF8.GetBytes(entry.ToJsonString()), Position);
        }

        Assert.Equal(["shard1.bins", "shard2.bins"], history.Catalog.Tables.Select(static table => $"{table.Name}").Order());
    }

    private void AssertWrites(List<SchemaChange> statements, string expected = Entry)
    {
        history.Reset(history.Catalog, new BinlogOffset(Position) { IsInSnapshot = true }.StorePlace(), statements);
        var written = JsonNode.Parse(Assert.Single(history.TakeUnwritten()))!.AsObject();
        Assert.True(written.Remove("ts_ms"));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), written), written.ToJsonString());
    }
}
