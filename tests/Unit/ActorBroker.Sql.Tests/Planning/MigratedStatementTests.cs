using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Tests.Scans;

namespace ActorBroker.Sql.Tests;

/// <summary>Statements whose keys, formats and results must be those of ksqlDB.</summary>
public sealed class MigratedStatementTests
{
    private readonly PlannedCatalog catalog = new();

    [Theory]
    [InlineData("STREAM", "a JOIN b WITHIN 1 HOUR ON b.id = a.id", "A_ID")]
    [InlineData("STREAM", "a RIGHT JOIN b WITHIN 1 HOUR ON b.id = a.tag", "A_TAG")]
    [InlineData("STREAM", "a JOIN b WITHIN 1 HOUR ON b.id = UCASE(a.tag)", "B_ID")]
    [InlineData("STREAM", "a JOIN t ON t.id = a.id JOIN u ON u.id = t.tag", "T_TAG")]
    [InlineData("TABLE", "t LEFT JOIN u ON u.id = t.id", "T_ID")]
    public void The_left_column_is_the_key_of_a_join(string kind, string from, string key) =>
        Assert.Equal(key, Assert.Single(catalog.Execute($"CREATE {kind} r AS SELECT * FROM {from}").Source!.KeyPart.Columns).Name);

    [Theory]
    [InlineData("ROWTIME", "0:p,1,k 1000:q,2,k")]
    [InlineData("ROWOFFSET", "0:p,1,k 1:q,2,k")]
    [InlineData("ROWPARTITION", "2:p,1,k 2:q,2,k")]
    public void A_pseudo_column_can_become_the_key(string column, string output)
    {
        var command = catalog.Execute($"CREATE STREAM r AS SELECT * FROM a PARTITION BY {column}");

        Assert.Equal("KSQL_COL_0", Assert.Single(command.Source!.KeyPart.Columns).Name);
        Assert.Equal(output, PlanRun.Of(command.Query!.Plan, "a:k:p,1 a:k:q,2"));
    }

    [Theory]
    [InlineData("UCASE(id), n", "K:")]
    [InlineData("COALESCE(n, 5), id", ":")]
    [InlineData("n", ":")]
    public void A_record_without_a_value_keeps_the_key_columns_that_come_from_its_key(string keys, string output)
    {
        var command = catalog.Execute($"CREATE STREAM r WITH (KEY_FORMAT='JSON') AS SELECT * FROM a PARTITION BY {keys}");
        Assert.Equal(output, PlanRun.Of(command.Query!.Plan, "a:k:"));
    }

    [Fact]
    public void A_stream_without_a_key_has_the_format_none_until_it_gains_one()
    {
        Assert.Equal("NONE", catalog.Execute("CREATE STREAM r AS SELECT id, n FROM a PARTITION BY NULL").Source!.KeyFormat.Name);
        Assert.Equal("KAFKA", catalog.Execute("CREATE STREAM s AS SELECT * FROM r PARTITION BY n").Source!.KeyFormat.Name);
    }

    [Theory]
    [InlineData("DECIMAL(4, 2)", "-12", "-12.00")]
    [InlineData("DECIMAL(12, 0)", "3000000000", "3000000000")]
    [InlineData("DECIMAL(2, 1)", "1.500", "1.5")]
    [InlineData("BIGINT", "5", "5")]
    [InlineData("DATE", "'1970-01-04'", "3")]
    [InlineData("DECIMAL(4, 2)", "100", null)]
    [InlineData("DECIMAL(4, 2)", "1.005", null)]
    [InlineData("DECIMAL(4, 2)", "n", null)]
    public void An_inserted_literal_is_converted_if_it_fits(string type, string value, string? written)
    {
        catalog.Execute($"CREATE STREAM r (id STRING KEY, v {type}) {PlannedCatalog.With("r")}");
        var insert = $"INSERT INTO r SELECT id, {value} AS v FROM a";

        if (written is null)
        {
            Assert.Contains("Use AS, CAST", Assert.Throws<SqlException>(() => catalog.Execute(insert)).Message, StringComparison.Ordinal);
        }
        else
        {
            Assert.Equal($"k:{written}", PlanRun.Of(catalog.Execute(insert).Query!.Plan, "a:k:p,1"));
        }
    }

    [Theory]
    [InlineData("ARRAY[x, NULL, 1]", "p:3 p:6")]
    [InlineData("ARRAY[x, 3000000000]", "p:3000000002 p:3000000005")]
    [InlineData("ARRAY[x, 5e-1]", "p:2.5 p:5.5")]
    [InlineData("ARRAY[x, 0.25]", "p:2.25 p:5.25")]
    public void Sum_list_adds_and_subtracts_the_elements_of_arrays(string array, string output) => Assert.Equal(
        output,
        PlanRun.Of(catalog.Execute($"CREATE TABLE r AS SELECT tag, SUM_LIST({array}) FROM t GROUP BY tag").Query!.Plan, "t:k:p,2 t:k:p,5"));

    [Fact]
    public async Task Sum_list_over_a_topic_follows_the_standard_rules()
    {
        var session = new ScanSession();
        session.Fill("fares", """{"id":1,"n":[2,3],"x":[0.5]}""", """{"id":2,"n":[],"x":[]}""", $$"""{"id":3,"n":[{{long.MaxValue}}]}""");

        Assert.Equal("5 0.5", await session.QueryAsync("SELECT SUM_LIST(n), SUM_LIST(x) FROM fares WHERE id < 3"));
        Assert.Equal("null null", await session.QueryAsync("SELECT SUM_LIST(n), SUM_LIST(x) FROM fares WHERE id = 2"));
        await Assert.ThrowsAnyAsync<SqlException>(() => session.QueryAsync("SELECT SUM_LIST(n) FROM fares"));
    }

    [Fact]
    public void The_avro_name_of_a_schema_is_its_full_name()
    {
        const string Create = "CREATE STREAM r WITH (VALUE_AVRO_SCHEMA_FULL_NAME='fleet.Van', VALUE_FORMAT='{0}') AS SELECT * FROM a";

        Assert.Throws<SqlException>(() => catalog.Execute(Create.Replace("{0}", "JSON")));
        Assert.Equal("fleet.Van", catalog.Execute(Create.Replace("{0}", "AVRO")).Source!.ValueFormat.SchemaFullName);
    }

    [Theory]
    [InlineData("INT", true)]
    [InlineData("ARRAY<STRUCT<value INT>>", false)]
    public void A_new_protobuf_source_unwraps_primitives_unless_it_declares_a_wrapper(string type, bool unwraps) => Assert.Equal(
        new SqlFormat(SqlFormatKind.Protobuf) { UnwrapsPrimitives = unwraps },
        catalog.Execute($"CREATE STREAM r (v {type}) WITH (KAFKA_TOPIC='a', VALUE_FORMAT='PROTOBUF')").Source!.ValueFormat);
}
