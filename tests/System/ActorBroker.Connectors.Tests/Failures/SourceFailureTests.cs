namespace ActorBroker.Connectors.Tests.Failures;

public sealed class SourceFailureTests(FailureServers servers) : FailureTest(servers)
{
    private const string Notes = "CREATE TABLE notes (id serial PRIMARY KEY, body text); INSERT INTO notes SELECT generate_series(1, 20);";
    private const string Oversized = "INSERT INTO notes VALUES (21, repeat('x', 2000000)), (22, '');";

    private string[] Cdc =>
    [
        "connector.class=io.debezium.connector.postgresql.PostgresConnector", "database.hostname=127.0.0.1", "database.user=postgres",
        $"database.port={Servers.Postgres.Port}", $"database.dbname={Name}", $"topic.prefix={Name}", $"slot.name={Name}",
        "max.batch.size=5",
    ];

    private string[] Polling =>
        [.. Jdbc, "connector.class=JdbcSourceConnector", $"topic.prefix={Name}-", "batch.max.rows=5", "poll.interval.ms=50"];

    private string Captured => $"{Name}.public.notes";

    [Fact]
    public async Task An_oversized_row_stops_a_snapshot_even_across_a_restart_of_the_node_until_it_is_skipped()
    {
        await SqlAsync(Notes + Oversized);
        await SetAsync(Cdc);
        Assert.Matches($"{Captured} with the key .*id=21.*set errors.tolerance=all", await UntilTaskAsync("FAILED", Halted));

        await Servers.Kafka.ExpectAsync(
            "_actorbroker-connect-status",
            record => record.KeyText == $"status-task-{Name}-0" && $"{record.ValueText}".Contains("halted_at"),
            Eventually.Deadline);
        await Servers.Kafka.Nodes[0].KillAsync();
        await Servers.Kafka.Nodes[0].StartAsync();
        await UntilTaskAsync("FAILED", Halted);
        await Eventually.Holds(IsTaskPlacedAsync);
        Assert.Equal(Enumerable.Range(1, 20), await IdsAsync(Captured));

        await SetAsync("errors.tolerance=all");
        await UntilIdAsync(Captured, 22);
        Assert.Equal(2, (await IdsAsync(Captured)).Count(static id => id == 1));
    }

    [Fact]
    public async Task A_table_without_a_grant_delays_a_snapshot_without_repeating_the_others()
    {
        await SqlAsync($"{Notes} CREATE TABLE private AS SELECT 1 id; CREATE USER {Name} REPLICATION; GRANT SELECT ON notes TO {Name}; "
            + "CREATE PUBLICATION dbz_publication FOR ALL TABLES");
        await SetAsync([.. Cdc, $"database.user={Name}"]);
        await UntilTaskAsync("FAILED", "public.private");
        await Eventually.Holds(async () => await CountRestartsAsync() >= 2);

        await SqlAsync($"GRANT SELECT ON private TO {Name}");
        await UntilIdAsync(Captured, 20);
        Assert.Equal(Enumerable.Range(1, 20), await IdsAsync(Captured));
    }

    [Fact]
    public async Task A_paused_capture_releases_its_slot_and_resumes_without_a_gap_or_a_repeat()
    {
        await SqlAsync(Notes);
        await SetAsync([.. Cdc, "snapshot.mode=always", "slot.drop.on.stop=true"]);
        await UntilIdAsync(Captured, 20);
        await SendAsync(HttpMethod.Put, "/pause");
        await UntilTaskAsync("PAUSED");

        await SqlAsync("INSERT INTO notes SELECT generate_series(21, 40)");
        await Eventually.Holds(async () => await SqlAsync($"SELECT count(*) FROM pg_stat_activity WHERE datname = '{Name}'") == "1");
        Assert.Equal(20, (await IdsAsync(Captured)).Length);

        await SendAsync(HttpMethod.Put, "/resume");
        await UntilIdAsync(Captured, 40);
        Assert.Equal(Enumerable.Range(1, 40), await IdsAsync(Captured));
    }

    [Theory]
    [InlineData("mode=bulk")]
    [InlineData("mode=timestamp")]
    public async Task An_unreadable_value_stops_a_poll_after_one_copy_until_it_is_skipped(string mode)
    {
        await SqlAsync("""
            CREATE TABLE prices (id int PRIMARY KEY, price numeric(5, 2), at timestamp NOT NULL DEFAULT '2020-01-01');
            INSERT INTO prices SELECT n, CASE n WHEN 13 THEN 'NaN' ELSE 1::numeric END FROM generate_series(1, 14) n
            """);
        await SetAsync([.. Polling, mode, "timestamp.column.name=at", "poll.interval.ms=86400000"]);
        Assert.Matches("public.prices with id=13.*'price'.*set errors.tolerance=all", await UntilTaskAsync("FAILED", Halted));
        Assert.Equal(Enumerable.Range(1, 12), await IdsAsync($"{Name}-prices"));

        await SetAsync("errors.tolerance=all");
        await UntilIdAsync($"{Name}-prices", 14);
        Assert.DoesNotContain(13, await IdsAsync($"{Name}-prices"));
    }

    [Fact]
    public async Task A_query_that_always_fails_partway_is_repeated_once_and_runs_again_on_request()
    {
        await SqlAsync(Notes);
        await SetAsync([.. Polling, "mode=bulk", "query=SELECT id, 1 / (id - 13) AS ratio FROM notes", "poll.interval.ms=86400000"]);
        Assert.Matches("division by zero.*another copy", await UntilTaskAsync("FAILED", Halted));
        Assert.Equal(2, (await IdsAsync($"{Name}-")).Count(static id => id == 1));

        await SqlAsync("DELETE FROM notes WHERE id = 13");
        await SendAsync(HttpMethod.Post, "/restart?includeTasks=true&onlyFailed=true");
        await UntilIdAsync($"{Name}-", 20);
    }

    [Theory]
    [InlineData("REVOKE SELECT ON notes FROM @user", "permission denied", "GRANT SELECT ON notes TO @user")]
    [InlineData("ALTER TABLE notes RENAME TO away", "does not exist", "ALTER TABLE away RENAME TO notes")]
    [InlineData("ALTER TABLE notes RENAME id TO away", "does not exist", "ALTER TABLE notes RENAME away TO id")]
    [InlineData(Oversized, "with id=21", null)]
    public async Task A_table_that_fails_is_reported_while_the_others_continue(string damage, string problem, string? repair)
    {
        await SqlAsync($"{Notes} CREATE TABLE visits (id serial); CREATE USER {Name}; GRANT SELECT ON notes, visits TO {Name}");
        await SetAsync([.. Polling, "mode=incrementing", "incrementing.column.name=id", $"connection.user={Name}"]);
        await UntilIdAsync($"{Name}-notes", 20);

        await SqlAsync(damage.Replace("@user", Name));
        Assert.StartsWith("public.notes: ", await UntilTaskAsync("RUNNING", problem));
        await SqlAsync("INSERT INTO visits DEFAULT VALUES");
        await UntilIdAsync($"{Name}-visits", 1);

        await (repair is null
            ? SetAsync("errors.tolerance=all")
            : SqlAsync($"{repair.Replace("@user", Name)}; INSERT INTO notes VALUES (22)"));
        await UntilIdAsync($"{Name}-notes", 22);
        await UntilTaskAsync("RUNNING");
        Assert.Equal(Enumerable.Range(1, 20).Append(22), await IdsAsync($"{Name}-notes"));
    }
}
