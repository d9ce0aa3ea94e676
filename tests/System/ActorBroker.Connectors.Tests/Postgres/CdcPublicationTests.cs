namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcPublicationTests(CdcServer server) : CdcTestBase(server)
{
    private const string Filtered = "publication.autocreate.mode=filtered";

    [Fact]
    public async Task A_filtered_publication_with_the_right_tables_can_belong_to_another_role()
    {
        Set(Filtered, "database.user=guest");
        await SqlAsync("CREATE ROLE guest LOGIN REPLICATION; GRANT SELECT ON t TO guest; CREATE PUBLICATION dbz_publication FOR TABLE t");
        await SnapshotAsync();

        Assert.Equal("c1", Brief(await ChangesAsync("INSERT INTO t VALUES (1)")));
    }

    [Fact]
    public async Task Updating_a_filtered_publication_keeps_its_row_filters_and_column_lists()
    {
        Set(Filtered, "table.exclude.list=public.gone");
        await SqlAsync("""
            CREATE TABLE gone (n int); CREATE TABLE added (n int);
            CREATE PUBLICATION dbz_publication FOR TABLE t (id) WHERE (id > 1), gone
            """);
        await SnapshotAsync();

        var records = await ChangesAsync("INSERT INTO t VALUES (1, 'a'), (2, 'b'); INSERT INTO added VALUES (3); DELETE FROM gone");

        Assert.Equal("c2 c3", Brief(records));
        Assert.Contains("Removed public.gone from publication", Log);
    }

    [Fact]
    public async Task An_excluded_child_table_is_not_published_and_stays_writable()
    {
        Set(Filtered, "table.include.list=public.t");
        await SqlAsync("CREATE TABLE child () INHERITS (t)");
        await SnapshotAsync();

        Assert.Equal("c1 u1,a", Brief(await ChangesAsync("INSERT INTO t VALUES (1); UPDATE t SET v = 'a'")));
    }

    [Fact]
    public async Task A_publication_that_another_connector_creates_at_the_same_time_is_used()
    {
        await using var other = await ConnectAsync();
        await SqlAsync("BEGIN; INSERT INTO t VALUES (1); CREATE PUBLICATION dbz_publication FOR ALL TABLES", other);
        var snapshot = SnapshotAsync();
        await UntilAsync("EXISTS (SELECT FROM pg_locks WHERE NOT granted)");
        await SqlAsync("COMMIT", other);

        Assert.Equal("r1", Brief(await snapshot));
    }

    [Theory]
    [InlineData("whole", "filtered", false, "public.whole are not captured because they are published as public.part")]
    [InlineData("part", "all_tables", true, "public.part are not captured because they are published as public.whole")]
    [InlineData("whole", "no_tables", true, "public.whole are not captured because it is not in publication")]
    [InlineData("whole", "filtered", true, null)]
    [InlineData(".*", "filtered", false, null)]
    public async Task Changes_to_a_partitioned_table_arrive_or_a_warning_says_why(string table, string mode, bool viaRoot, string? warning)
    {
        Set($"table.include.list=public.{table}", $"publication.autocreate.mode={mode}", $"publish.via.partition.root={viaRoot}");
        await SqlAsync("CREATE TABLE whole (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF whole DEFAULT");
        await SnapshotAsync();

        Assert.Equal(warning is null ? "c1" : "", Brief(await ChangesAsync("INSERT INTO whole VALUES (1)")));
        Assert.Equal(warning is not null, Log.Contains(warning ?? "not captured"));
    }
}
