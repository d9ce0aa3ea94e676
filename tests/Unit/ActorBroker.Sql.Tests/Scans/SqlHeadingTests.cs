using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Scans;

public sealed class SqlHeadingTests
{
    private const string Window = "FROM rides WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY dock";

    /// <param name="expected">The labels, in which a time has the prefix @.</param>
    [Theory]
    [InlineData("SELECT dock, count(*), avg(km) / 2 FROM trips GROUP BY dock", "DOCK|COUNT(*)|AVG(KM) / 2")]
    [InlineData("SELECT ROWTIME, ROWTIME AS t, ROWTIME / 1000, ROWOFFSET FROM trips", "@ROWTIME|@T|ROWTIME / 1000|ROWOFFSET")]
    [InlineData("SELECT MIN(ROWTIME), MAX(ROWTIME) AS t, COUNT(ROWTIME) FROM trips", "@MIN(ROWTIME)|@T|COUNT(ROWTIME)")]
    [InlineData("SELECT km + 1 AS KSQL_COL_0, km + 2 FROM trips", "KSQL_COL_0|KM + 2")]
    [InlineData("SELECT windowstart FROM trips", "WINDOWSTART")]
    [InlineData($"SELECT dock, WINDOWSTART AS w, SUM(km) {Window}", "DOCK|@W|SUM(KM)")]
    [InlineData($"SELECT dock, WINDOWEND, SUM(km) {Window} EMIT CHANGES", "DOCK|@WINDOWEND|SUM(KM)")]
    [InlineData("SELECT -km, *, ROWTIME AS t, km * 2 FROM rides EMIT CHANGES", "-KM|DOCK|KM|@T|KM * 2")]
    [InlineData("SELECT *, km + 2 FROM rides PARTITION BY km + 1 EMIT CHANGES", "KSQL_COL_0|DOCK|KM|KM + 2")]
    [InlineData("SELECT * FROM hourly EMIT CHANGES", "DOCK|@WINDOWSTART|@WINDOWEND|N")]
    public async Task Columns_are_labelled_for_people(string sql, string expected)
    {
        var session = new ScanSession();
        session.Fill("trips", """{"dock":"a","km":3,"windowstart":5}""");
        await session.ExecuteAsync($"""
            CREATE STREAM rides (dock STRING, km INT) WITH (KAFKA_TOPIC='trips', VALUE_FORMAT='JSON');
            CREATE TABLE hourly AS SELECT dock, COUNT(*) AS n {Window};
            """);

        await using var result = await SqlQueries.OpenAsync(SqlParser.ParseStatement(sql), session.Context, default);

        Assert.Equal(expected, string.Join('|', result.Labels!.Select((label, i) => result.TimeColumns.Contains(i) ? $"@{label}" : label)));
    }

    [Fact]
    public void Without_expressions_the_labels_identify_times()
    {
        string[] labels = ["ROWTIME", "max(t.rowtime) AS t", "count(ROWTIME)", "max(ROWTIME) - min(ROWTIME)", "min(\"WINDOWEND\")"];
        var columns = Array.ConvertAll(labels, static label => new SqlSourceColumn(label, SqlType.BigInt, SqlColumnRole.Value));

        Assert.Equal([0, 1, 4], SqlHeadings.FindTimes(columns, labels, isWindowed: true));
    }
}
