using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Wire;
using static ActorBroker.Connectors.MySql.Wire.PacketChannel;

namespace ActorBroker.Connectors.Tests.MySql;

/// <summary>Mutates the events that a real server has logged for every kind of column and transaction.</summary>
public abstract class RecordedBinlogFuzzTests(BinlogServers servers, bool isMariaDb) : BinlogTestBase(servers, isMariaDb)
{
    private const int HeaderBytes = 19, ChecksumBytes = 4;

    private static readonly int Rounds =
        int.TryParse(Environment.GetEnvironmentVariable("BINLOG_FUZZ_ROUNDS"), out var rounds) ? rounds : 1000;

    private string Workload => $$"""
        CREATE TABLE a (i MEDIUMINT PRIMARY KEY, u BIGINT UNSIGNED, d DECIMAL(30,9), f FLOAT, b BIT(9), day DATE, t TIME(3), dt DATETIME(6),
          ts TIMESTAMP(1) NULL, y YEAR, c CHAR(90), l VARCHAR(5) CHARSET sjis, bin BINARY(3), e ENUM('a'), s SET('a', 'b'), p POINT, j JSON
          {{(IsMariaDb ? ", id UUID DEFAULT UUID(), z TEXT COMPRESSED DEFAULT REPEAT('z', 200)" : "")}});
        BEGIN;
        INSERT INTO a (i, u, d, f, b, day, t, dt, ts, y, c, l, bin, e, s, p, j) VALUES (1, 2, -3.5, 4, 5, NOW(), '-1:2:3', NOW(), NOW(),
          2000, 'c', '本', 'b', 'a', 'b', POINT(1, 2),
          JSON_OBJECT('k', JSON_ARRAY(1, 'a long text', 1e30, 2.5, NOW(), NULL, 70000), 'z', TRUE));
        SAVEPOINT s; UPDATE a SET u = 3; CREATE TEMPORARY TABLE x (n INT); ROLLBACK TO s; COMMIT;
        {{(IsMariaDb
            ? "SET GLOBAL log_bin_compress = ON, GLOBAL log_bin_compress_min_len = 10"
            : "SET binlog_row_value_options = PARTIAL_JSON, gtid_next = 'AUTOMATIC:fuzz'")}};
        UPDATE a SET j = JSON_REMOVE(JSON_SET(j, '$.k[1]', 'text'), '$.z'); ALTER TABLE a MODIFY f DOUBLE DEFAULT 1 FIRST;
        SET {{(IsMariaDb ? "GLOBAL log_bin_compress = OFF" : "binlog_transaction_compression = ON")}};
        XA START 'fuzz'; DELETE FROM a; XA END 'fuzz'; XA COMMIT 'fuzz' ONE PHASE
        """;

    [Fact]
    public async Task Mutated_events_are_decoded_or_rejected()
    {
        await SqlAsync("FLUSH BINARY LOGS");
        var file = await SqlAsync(IsMariaDb ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
        await SqlAsync(Workload);
        var recorded = Split(await File.ReadAllBytesAsync($"{await SqlAsync("SELECT @@datadir")}{file}"));
        var records = BinlogFuzzTests.Decode(recorded, IsMariaDb).Records.Take();
        Assert.Equal("cud", string.Concat(records.Select(static record => (record.Value.Value as ConnectStruct)?["op"])));

        var (random, rejected) = (new Random(1), 0);
        for (var round = 0; round < Rounds; round++)
        {
            var events = recorded.ToArray();
            var index = random.Next(events.Length);
            events[index] = Mutate(events[index], random);
            var error = Record.Exception(() => BinlogFuzzTests.Decode(events, IsMariaDb));
            Assert.True(
                error is null or InvalidDataException or BinlogException or ConnectDataException,
                $"Event {index}, {Convert.ToHexString(events[index])}: {error}");
            rejected += error is null ? 0 : 1;
        }

        Assert.InRange(rejected, Rounds / 20, Rounds - (Rounds / 20));
    }

    // Removes the format event and the checksums, so that mutations reach the decoders.
    private static byte[][] Split(byte[] file)
    {
        List<byte[]> events = [];
        for (int at = 4, size; at < file.Length; at += size)
        {
            size = (int)PacketCursor.LittleEndian(file.AsSpan(at + 9, 4));
            events.Add(WithSize(file[at..(at + size - ChecksumBytes)]));
        }

        return [.. events.Skip(1)];
    }

    private static byte[] WithSize(byte[] bytes) => [.. bytes[..9], .. Bytes(bytes.Length, 4), .. bytes[13..]];

    private static byte[] Mutate(byte[] original, Random random)
    {
        var bytes = random.Next(8) == 0 ? WithSize(original[..random.Next(HeaderBytes, original.Length + 1)]) : [.. original];
        for (var count = random.Next(1, 4); count > 0; count--)
        {
            var at = random.Next(12) == 0 || bytes.Length == HeaderBytes ? 4 : random.Next(HeaderBytes, bytes.Length);
            bytes[at] = (byte)(random.Next(4) switch { 0 => bytes[at] + 1, 1 => random.Next(44), 2 => 255, _ => random.Next(256) });
        }

        return bytes;
    }

    public sealed class FuzzOnMySql(BinlogServers servers) : RecordedBinlogFuzzTests(servers, false);

    public sealed class FuzzOnMariaDb(BinlogServers servers) : RecordedBinlogFuzzTests(servers, true);
}
