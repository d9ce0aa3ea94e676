using ActorBroker.Client;

namespace ActorBroker.Mirroring.Tests.Standby;

public sealed class StandbyLogTests
{
    private const string Id = "ffffffffffffffffffffffffffffffff";

    /// <summary>The stored format. Later releases must read these records.</summary>
    private static readonly (string Key, string Value)[] Stored =
    [
        ($"link/{Id}", "{}"),
        ("takeover/sql", """{"topicId":"ffffffff-ffff-ffff-ffff-ffffffffffff","sealEpoch":3,"notes":["A note."]}"""),
        ($"checkpoint/{Id}/2", """{"topics":{"a":{"before":[1],"after":[2]}},"groups":{"g":{"offsets":[{"topic":"a","partition":0"""
            + ""","offset":1,"metadata":"m"}],"isStable":true}},"groupPattern":".*","isSourceDormant":true}"""),
    ];

    [Fact]
    public void Stored_records_are_read_and_written_unchanged()
    {
        var log = new StandbyLog();
        Stored.Index().ToList().ForEach(record => log.Apply(record.Item.Key, record.Item.Value, record.Index));

        Assert.True(log.Has(Guid.AllBitsSet));
        Assert.Null(log.FindTakeover("sql", Guid.AllBitsSet, sealEpoch: 4));
        Assert.Equal(Stored[1], StandbyLog.RecordOf("sql", log.FindTakeover("sql", Guid.AllBitsSet, sealEpoch: 3)!));
        Assert.Equal(Stored[2], StandbyLog.RecordOf(Guid.AllBitsSet, 12, Assert.Single(log.CheckpointsOf(Guid.AllBitsSet, "sql"))));
    }

    [Fact]
    public void Checkpoints_of_all_ages_remain_until_the_service_takes_over()
    {
        var log = new StandbyLog();
        for (var number = 0; number <= 100; number++)
        {
            var (key, value) = StandbyLog.RecordOf(Guid.AllBitsSet, number, new([], [], $"{number}", false));
            log.Apply(key, value, number);
        }

        log.Apply(Stored[1].Key, Stored[1].Value, 101);

        Assert.Equal(
            "100 99 98 96 88 80 64 0", string.Join(' ', log.CheckpointsOf(Guid.AllBitsSet, "connect").Select(one => one.GroupPattern)));
        Assert.Empty(log.CheckpointsOf(Guid.AllBitsSet, "sql"));
    }

    [Fact]
    public void A_restarted_writer_continues_with_the_same_slots()
    {
        var (log, checkpoint) = (new StandbyLog(), new SourceCheckpoint([], [], "", false));
        for (var number = 0; number <= 70_000; number++)
        {
            var (key, value) = StandbyLog.RecordOf(Guid.AllBitsSet, log.NextNumberOf(Guid.AllBitsSet), checkpoint);
            Assert.Equal(StandbyLog.RecordOf(Guid.AllBitsSet, number, checkpoint).Key, key);
            log.Apply(key, value, number);
        }

        log.Apply(Stored[1].Key, Stored[1].Value, 70_001);

        Assert.Equal(0, log.NextNumberOf(Guid.AllBitsSet));
    }
}
