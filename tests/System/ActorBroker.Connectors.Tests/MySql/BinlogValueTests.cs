using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.MySql;

public abstract class BinlogValueTests(BinlogServers servers, bool isMariaDb) : BinlogTestBase(servers, isMariaDb)
{
    [Theory]
    [InlineData("TINYINT", "-7", "-7")]
    [InlineData("MEDIUMINT UNSIGNED", "16000000", "16000000")]
    [InlineData("DECIMAL(30,11)", "-1234567890123.00000000012", "-1234567890123.00000000012")]
    [InlineData("FLOAT", "1.2345678", "1.2345678")]
    [InlineData("FLOAT4", "0.5", "0.5")]
    [InlineData("REAL", "0.123456789012", "0.123456789012")]
    [InlineData("BIT(12)", "0x9AB", "AB09")]
    [InlineData("DATE", "'0001-01-01'", "-719162")]
    [InlineData("DATE", "'2020-00-00'", "null")]
    [InlineData("YEAR", "0", "0")]
    [InlineData("TIME(2)", "'-30:00:00.25'", "-108000250000")]
    [InlineData("DATETIME(5)", "'1970-01-02 00:00:00.00007'", "86400000070")]
    [InlineData("TIMESTAMP(1) NULL", "'2030-01-01 05:30:00.7'", "2030-01-01T00:00:00.7Z")]
    [InlineData("BINARY(3)", "0x0A", "0A0000")]
    [InlineData("CHAR(2) CHARSET latin1", "0x8180", "\u0081€")]
    [InlineData("TEXT CHARSET cp932", "'①～髙'", "①～髙")]
    [InlineData("TEXT CHARSET sjis", "'〜本'", "〜本")]
    [InlineData(@"ENUM('a\\b', 'c,d')", "1", @"a\b")]
    [InlineData("SET('p', 'q', 'r')", "'r,p'", "p,r")]
    [InlineData("POINT", "POINT(1, 0)", "1|0|0101000000000000000000F03F0000000000000000|null")]
    [InlineData("BIGINT UNSIGNED", "18000000000000000000", "18000000000000000000", "bigint.unsigned.handling.mode=precise")]
    [InlineData("DATETIME(3)", "'0044-03-15 10:00:00.5'", "0044-03-15T10:00:00.5Z", "time.precision.mode=isostring")]
    [InlineData("DECIMAL(12,9)", "-0.000000004", "-0.000000004", "decimal.handling.mode=string")]
    [InlineData("DECIMAL(5,2)", "3.50", "3.5", "decimal.handling.mode=double")]
    [InlineData("VARBINARY(4)", "0x0FA0", "0fa0", "binary.handling.mode=hex")]
    [InlineData("LINESTRING", "ST_GeomFromText('LINESTRING(0 0,0 2)', 3857)",
        "010200000002000000" + "0000000000000000" + "0000000000000000" + "0000000000000000" + "0000000000000040|3857|null")]
    [InlineData("BLOB", "0xFBFF", "-_8=", "binary.handling.mode=base64-url-safe")]
    public async Task The_snapshot_and_the_stream_agree(string type, string literal, string expected, string setting = "max.batch.size=9")
    {
        Set(setting);
        await SqlAsync($"SET sql_mode = ''; CREATE TABLE a (v {type}); INSERT INTO a VALUES ({literal})");
        await ExpectAsync($"r {expected}");
        await SqlAsync(
            $"SET sql_mode = ''; CREATE TABLE b (v {type}); TRUNCATE a; INSERT INTO a VALUES ({literal}); INSERT INTO b SELECT * FROM a");
        await ExpectAsync($"c {expected}", $"c {expected}");
    }

    [Theory]
    [InlineData("BIGINT UNSIGNED", "18000000000000000000", "bigint.unsigned.handling.mode=precise")]
    [InlineData("TIME", "'25:00:00'", "time.precision.mode=adaptive_time_microseconds")]
    public async Task A_value_that_does_not_fit_fails_with_advice_after_the_earlier_rows(string type, string literal, string advice)
    {
        Set("time.precision.mode=connect");
        await StartAsync();
        await SqlAsync($"CREATE TABLE a (id INT PRIMARY KEY, v {type}); INSERT INTO a VALUES (1, NULL), (2, {literal})");
        await ExpectAsync("c 1|null");
        await ExpectFailureAsync(advice);
    }

    [Fact]
    public async Task Defaults_are_unquoted_and_in_UTC()
    {
        const string Columns = "(s VARCHAR(9) DEFAULT 'o''clock', ts TIMESTAMP NULL DEFAULT '2030-01-01 05:30:00')";
        await SqlAsync($"CREATE TABLE a {Columns}; INSERT INTO a VALUES ()");
        var early = (await TakeAsync(1))[0];
        await SqlAsync($"CREATE TABLE b {Columns}; INSERT INTO b VALUES ()");
        Assert.All([early, (await TakeAsync(1))[0]], static record =>
            Assert.Equal(
                "o'clock 2030-01-01T00:00:00Z", string.Join(' ', Row(record).Schema.Fields.Select(static field => field.Schema.Default))));
    }

    [Fact]
    public async Task Filters_masks_and_keys_apply()
    {
        Set($"column.blacklist={Database}.a.x", $"column.mask.with.2.chars={Database}.a.y", $"message.key.columns={Database}.a:z",
            $"table.whitelist={Database}.a");
        await SqlAsync("CREATE TABLE a (x INT, y TEXT, z INT); INSERT INTO t VALUES (1, ''); INSERT INTO a VALUES (1, 'secret', 3)");
        await ExpectAsync("r **|3");
        await SqlAsync("DELETE FROM t; UPDATE a SET z = 4");
        await ExpectAsync("d **|3", "c **|4");
    }

    [Fact]
    public async Task A_row_of_20_MiB_spans_packets()
    {
        Context = new() { BufferLimitBytes = 8 << 20 };
        await SqlAsync("CREATE TABLE a (v LONGBLOB); INSERT INTO a VALUES (CONCAT(REPEAT('x', 20 << 20), 'end'))");
        var read = await TakeAsync(1);
        await SqlAsync("INSERT INTO a SELECT * FROM a");
        foreach (var record in read.Concat(await TakeAsync(1)))
        {
            var bytes = (byte[])Row(record)["v"]!;
            Assert.Equal(((20 << 20) + 3, 20 << 20), (bytes.Length, bytes.AsSpan().IndexOfAnyExcept((byte)'x')));
        }
    }

    public sealed class ValuesOnMySql(BinlogServers servers) : BinlogValueTests(servers, false)
    {
        [Fact]
        public async Task Times_within_JSON_keep_their_sign_and_year()
        {
            await StartAsync();
            await SqlAsync("CREATE TABLE a (j JSON); INSERT INTO a VALUES (JSON_ARRAY(TIME '-10:00:01.5', DATE '9999-12-31', 1e8))");
            await ExpectAsync("""c ["-10:00:01.5","9999-12-31",100000000]""");
        }

        [Fact]
        public async Task Partial_JSON_updates_give_whole_values()
        {
            await StartAsync();
            await SqlAsync("""
                CREATE TABLE a (n INT, j JSON); INSERT INTO a VALUES (1, '{"k y": [1, 2, "a long enough text"], "z": 0}');
                SET binlog_row_value_options = PARTIAL_JSON; UPDATE a SET n = 2;
                UPDATE a SET j = JSON_SET(j, '$."k y"[1]', 7); UPDATE a SET j = JSON_REMOVE(j, '$.z')
                """);
            await TakeAsync(2);
            await ExpectAsync("""u 2|{"z":0,"k y":[1,7,"a long enough text"]}""", """u 2|{"k y":[1,7,"a long enough text"]}""");
        }

        [Fact]
        public async Task Compressed_and_tagged_transactions_resume_after_a_row()
        {
            Set("max.batch.size=1");
            await StartAsync();
            await SqlAsync("""
                SET binlog_transaction_compression = ON, gtid_next = 'AUTOMATIC:blue'; INSERT INTO t VALUES (1, 'a');
                BEGIN; INSERT INTO t VALUES (2, 'b'); INSERT INTO t VALUES (3, 'c'), (4, 'd'); COMMIT
                """);
            await ExpectAsync("c 1|a", "c 2|b", "c 3|c");
            await RestartAsync();
            Assert.Contains(":blue:1", (string)Source.GetOffset(Partition)!["gtids"]!);
            await ExpectAsync("c 4|d");
        }

        [Theory]
        [InlineData("caching_sha2_password", "preferred", false, null)]
        [InlineData("caching_sha2_password", "disabled", true, null)]
        [InlineData("caching_sha2_password", "disabled", false, "allowPublicKeyRetrieval")]
        [InlineData("mysql_native_password", "disabled", false, null)]
        [InlineData("mysql_native_password", "verify_ca", false, null)]
        [InlineData("mysql_native_password", "verify_identity", false, "Failed to set up TLS")]
        public async Task Authenticates(string method, string tls, bool retrievesKey, string? failure)
        {
            await SqlAsync(
                $"CREATE USER {Database} IDENTIFIED WITH {method} BY 'a password of more than 20 bytes'; GRANT ALL ON *.* TO {Database}");
            Set($"database.user={Database}", "database.password=a password of more than 20 bytes", $"database.ssl.mode={tls}",
                $"database.allowPublicKeyRetrieval={retrievesKey}", $"database.ssl.truststore={Servers.MySql.AuthorityFile}");
            var error = await Record.ExceptionAsync(() => CreateConnector().ValidateAsync(default));
            Assert.True(failure is null
                ? error is null
                : error is PluginSettingsException && error.Message.Contains(failure), error?.ToString());
        }
    }

    public sealed class ValuesOnMariaDb(BinlogServers servers) : BinlogValueTests(servers, true)
    {
        [Theory]
        [InlineData("UUID", "6ccd780c-baba-1026-9564-5b8c65600000")]
        [InlineData("INET6", "2001:db8::")]
        [InlineData("INET4", "192.0.2.0")]
        [InlineData("VARCHAR(300) COMPRESSED",
            "abababababababababababababababababababababababababababababababababababababababababababababababababababab")]
        [InlineData("TEXT COMPRESSED", "short")]
        [InlineData("TEXT UNIQUE", "hashed")]
        public Task Its_own_types_work(string type, string text) => The_snapshot_and_the_stream_agree(type, $"'{text}'", text);

        [Fact]
        public async Task A_versioned_table_shows_only_current_rows()
        {
            await StartAsync();
            await SqlAsync("""
                CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING; CREATE SEQUENCE s; DO NEXTVAL(s);
                INSERT INTO t VALUES (1, 1); UPDATE t SET v = 2; DELETE FROM t; DELETE HISTORY FROM t; INSERT INTO t VALUES (2, 3)
                """);
            await ExpectAsync("c 1|1", "u 1|2", "d 1|2", "c 2|3");
        }

        [Fact]
        public async Task Compressed_events_are_read()
        {
            await StartAsync();
            await SqlAsync("""
                SET GLOBAL log_bin_compress = ON, GLOBAL log_bin_compress_min_len = 10; ALTER TABLE t ADD w INT DEFAULT 5;
                INSERT INTO t (id, v) VALUES (1, 'long enough to pack'); UPDATE t SET w = 6; SET GLOBAL log_bin_compress = OFF
                """);
            await ExpectAsync("c 1|long enough to pack|5", "u 1|long enough to pack|6");
        }
    }
}
