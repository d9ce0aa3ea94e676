using System.Text;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.History;

namespace ActorBroker.Connectors.Tests.MySql;

public sealed class MySqlDdlTests
{
    private const string Table = "CREATE TABLE t (a INT PRIMARY KEY, b CHAR(3) NOT NULL DEFAULT 'x') CHARSET latin1";
    private const string Unchanged = "a INT*!, b CHAR latin1!=x";

    private static readonly DdlSession Session = new("d", IsMariaDb: true);

    public static TheoryData<string, string> Statements => new()
    {
        { "ALTER TABLE t CHANGE a b INT, CHANGE b a TEXT", "b INT*!, a TEXT latin1" },
        { "ALTER TABLE t MODIFY b CHAR(3) COLLATE koi8r_bin FIRST", "b CHAR koi8r, a INT*!" },
        { "ALTER TABLE t ADD c TEXT AFTER a, DEFAULT CHARSET = utf8mb4", "a INT*!, c TEXT utf8mb4, b CHAR latin1!=x" },
        { "ALTER TABLE t CONVERT TO CHARACTER SET ucs2, ALTER b SET DEFAULT 'y''s'", "a INT*!, b CHAR ucs2!=y's" },
        { "ALTER TABLE d.t DROP PRIMARY KEY, ADD CONSTRAINT k PRIMARY KEY (B(2) DESC)", "a INT!, b CHAR latin1*!=x" },
        { "ALTER TABLE t ADD (period INT ZEROFILL, KEY (a)), ADD IF NOT EXISTS a TEXT, DROP b", "a INT*!, period INT UNSIGNED ZEROFILL" },
        { "ALTER TABLE t ADD c INT NOT NULL REFERENCES u (id) ON DELETE SET NULL", Unchanged + ", c INT!" },
        { "SET STATEMENT lock_wait_timeout = 1 FOR ALTER TABLE t NOWAIT RENAME COLUMN a TO `z``z`", "z`z INT*!, b CHAR latin1!=x" },
        { "ALTER TABLE t ENGINE = InnoDB PARTITION BY KEY (a) PARTITIONS 2", Unchanged },
        { "CREATE DEFINER = x PROCEDURE p() BEGIN DROP TABLE t; END", Unchanged },
        { "DROP TEMPORARY TABLE t", Unchanged },
        { "GRANT CREATE, DROP ON t TO 'it''s", Unchanged },
        { "CREATE OR REPLACE TABLE t (2x LONG VARBINARY, f BIT(3) DEFAULT 5, UNIQUE (f))", "2x LONG VARBINARY, f BIT*=101" },
        { "CREATE OR REPLACE TABLE t (a INT) SELECT 1 AS b", "unknown" },
        { "CREATE OR REPLACE TABLE t (a INT NOT NULL UNIQUE KEY, b INT); -- no primary key", "a INT*!, b INT" },
        { "/* 1 */ alter table `d` . t # 2\n add c long varchar comment 'not null, (', add d serial",
            Unchanged + ", c LONG VARCHAR latin1, d BIGINT UNSIGNED!" },
        { "ALTER TABLE t ADD IF NOT EXISTS c INT, ADD IF NOT EXISTS c TEXT", Unchanged + ", c INT" },
        { "RENAME TABLE IF EXISTS missing TO t", Unchanged },
        { "ALTER TABLE IF EXISTS missing RENAME TO t", Unchanged },
        { "RENAME TABLE missing TO t", "unknown" },
        { "ALTER TABLE t CHANGE missing c INT", "unknown" },
    };

    [Theory]
    [MemberData(nameof(Statements))]
    public void A_statement_changes_the_table_as_on_the_server(string ddl, string expected) => Assert.Equal(expected, Describe(Apply(ddl)));

    [Fact]
    [Trait("Category", "Slow")]
    public void Mutated_statements_never_throw()
    {
        var random = new Random(1);
        var seeds = Statements.Select(static row => ((string)row[0]).Split(' ')).ToArray();
        string[] words = [.. seeds.SelectMany(static seed => seed), "(", ")", ",", "'", "`", "/*!", "*/", "0x1", "x'", "\\", "-1e999"];
        var changed = 0;
        for (var round = 0; round < 20_000; round++)
        {
            var mutated = seeds[random.Next(seeds.Length)].ToList();
            mutated.Insert(random.Next(mutated.Count), words[random.Next(words.Length)]);
            mutated.RemoveAt(random.Next(mutated.Count));
            changed += Describe(Apply(string.Join(' ', mutated))) == Unchanged ? 0 : 1;
        }

        Assert.InRange(changed, 2000, 19_000);
        Assert.Equal("unknown", Describe(Apply("ALTER TABLE t ADD c INT AS " + new string('(', 100_000))));
    }

    [Fact]
    public void Table_names_follow_the_server()
    {
        var catalog = new MySqlCatalog(1, "latin1");
        catalog.ApplyOrForget(DdlParser.Parse("CREATE TABLE Shop.Orders (a INT)", Session), Session, out _);
        Assert.Equal("shop.orders", catalog.Find(new("SHOP", "orders"))!.Name.ToString());
    }

    [Theory]
    [InlineData("0-1-5", "new.000001", Unchanged)]
    [InlineData("0-2-6", "new.000001", "b INT*!, a TEXT latin1")]
    [InlineData(null, "old.000009", Unchanged)]
    [InlineData(null, "new.000001", "b INT*!, a TEXT latin1")]
    public void The_history_applies_each_position_before_the_offset_once(string? gtids, string file, string expected)
    {
        var history = new SchemaHistory("p", true, static () => new(0, "latin1"), TimeProvider.System);
        const string Swap = "ALTER TABLE t CHANGE a b INT, CHANGE b a TEXT";
        foreach (var (ddl, number, position) in new[] { (Table, 4, 100), (Swap, 5, 300), (Swap, 5, 300) })
        {
            var entry = $$"""
                {"source": {"server": "p"}, "position": {"file": "old.000009", "pos": {{position}}, "gtids": "0-1-{{number}}"},
                 "databaseName": "d", "ddl": "{{ddl}}", "tableChanges": []}
                """;
            history.Recover(Encoding.UTF8.GetBytes(entry), new(file, 200, gtids));
        }

        Assert.Equal(expected, Describe(history.Catalog));
    }

    [Fact]
    public void GTID_ranges_merge()
    {
        const string Uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
        var set = GtidSet.Parse($"{Uuid}:7:1-3:5:blue:2");
        set.Add(new Gtid(Uuid, 4));
        Assert.Equal($"{Uuid}:1-5:7-7:blue:2-2", set.ToString());
        Assert.False(set.Contains(GtidSet.Parse($"{Uuid}:5-7")));
    }

    private static MySqlCatalog Apply(string ddl)
    {
        var catalog = new MySqlCatalog(0, "utf8mb4");
        Array.ForEach([Table, ddl], text => catalog.ApplyOrForget(DdlParser.Parse(text, Session), Session, out _));
        return catalog;
    }

    private static string Describe(MySqlCatalog catalog) => catalog.Find(new("d", "t")) is not { } table ? "unknown" : string.Join(
        ", ",
        table.Columns.Select(column => $"{column.Name} {column.TypeName} {column.Charset}".TrimEnd()
            + (table.Key.Contains(column.Name) ? "*" : "") + (column.IsOptional ? "" : "!")
                + (column.Default is { } text ? "=" + text : "")));
}
