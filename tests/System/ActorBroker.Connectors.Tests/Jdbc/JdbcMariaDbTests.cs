using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Jdbc;

[Trait("Category", "Server")]
public sealed class JdbcMariaDbTests(MariaDbTestDatabase database) : JdbcSourceTests(database), IClassFixture<MariaDbTestDatabase>
{
    [Theory]
    [InlineData("mode=incrementing")]
    [InlineData("mode=timestamp|timestamp.column.name=ts")]
    public async Task A_transaction_that_commits_late_is_not_skipped(string mode)
    {
        await SqlAsync("CREATE TABLE @t (id INT AUTO_INCREMENT KEY, ts TIMESTAMP(6) NOT NULL DEFAULT NOW(6)); INSERT INTO @t VALUES ()");
        await using var late = await Database.OpenAsync($"BEGIN; INSERT INTO {Table} VALUES ()");
        await SqlAsync("INSERT INTO @t VALUES ()");
        await using var source = Source(mode);

        Assert.Equal("1", await ReadIdsAsync(source, 1));
        await TestDatabase.RunAsync(late, "COMMIT");
        Assert.Equal("2 3", await ReadIdsAsync(source, 2));
    }

    [Fact]
    public async Task The_server_ends_the_transaction_of_a_frozen_sink()
    {
        await SqlAsync("CREATE TABLE @t (id INT, name TEXT, idle INT)");
        await SqlAsync("CREATE TRIGGER @t_idle BEFORE INSERT ON @t FOR EACH ROW SET NEW.idle = @@wait_timeout");
        await using var sink = Sink();
        await sink.WriteAsync(Row(1, "a"));
        Assert.Equal("30", await SqlAsync("SELECT idle FROM @t"));
    }

    [Fact]
    public async Task The_source_reads_every_type()
    {
        await SqlAsync("""
            CREATE TABLE @t (a BOOL, b TINYINT UNSIGNED, c INT UNSIGNED, d BIGINT UNSIGNED, e FLOAT, f BIT(9), g YEAR, h TIME(3),
                i TIMESTAMP NULL, j DATETIME, k CHAR(36), l ENUM('x'), m BINARY(2), n DECIMAL(40,1), o BIT);
            INSERT INTO @t VALUES (2, 255, 4294967295, 1, 0.1, 256, 1971, '00:00:01.5', '1970-01-01 05:45:01', '0000-00-00', 'k', 'x',
                x'00ff', 123456789012345678901234567890.5, 1)
            """);
        var record = await ReadFirstAsync("db.timezone=Asia/Tokyo");
        Assert.Equal("int8 int16 int64 int64 float32 int64 Date Time Timestamp Timestamp string string bytes Decimal int8", Types(record));
        Assert.Equal(
            """{"a":2,"b":255,"c":4294967295,"d":1,"e":0.1,"f":256,"g":365,"h":1500,"i":1000,"j":null,"k":"k","l":"x","m":"AP8=","""
                + "\"n\":123456789012345678901234567890.5,\"o\":1}",
            Json(record));
        await SqlAsync("UPDATE @t SET d = ~0");
        Assert.Contains("column 'd'", (await Assert.ThrowsAsync<PermanentConnectException>(() => ReadFirstAsync())).Message);
    }

    [Fact]
    public async Task A_lenient_server_in_another_zone_changes_no_value()
    {
        await SqlAsync("CREATE TABLE @t (id INT, name VARCHAR(2), ts TIMESTAMP NULL)");
        await using var sink = Sink("db.timezone=Asia/Tokyo", tolerant: true);
        await sink.WriteAsync(Row(1, "abc"), Fields(("ts", Debezium(ConnectSchema.String, "time.ZonedTimestamp"), "1970-01-01T00:01:00Z")));
        Assert.Equal("60", await SqlAsync("SELECT UNIX_TIMESTAMP(ts) FROM @t"));
        Assert.Single(sink.DeadLetters);
    }

    [Fact]
    public async Task A_query_cannot_upload_a_file_of_the_worker()
    {
        var file = Database.Certificates.Write("local.txt", "line\n");
        await SqlAsync("CREATE TABLE @t (line TEXT) ENGINE = MyISAM");
        var error =
            await Assert.ThrowsAsync<IOException>(() => ReadFirstAsync($"query.suffix=; LOAD DATA LOCAL INFILE '{file}' INTO TABLE @t"));
        Assert.Contains("local", error.Message, StringComparison.OrdinalIgnoreCase);
        Assert.Equal("", await RowsAsync());
    }

    [Fact]
    public async Task TLS_is_verified()
    {
        const string Untrusted = "connection.sslMode=VERIFY_IDENTITY|"
            + "query=SELECT variable_value AS v FROM information_schema.session_status WHERE variable_name = 'Ssl_version'";
        Assert.Contains("TLS", Json(await ReadFirstAsync($"{Untrusted}|connection.serverSslCert={Database.Certificates.RootFile}")));
        Assert.StartsWith("connection.url: ", await ValidationErrorAsync(Untrusted));
    }
}
