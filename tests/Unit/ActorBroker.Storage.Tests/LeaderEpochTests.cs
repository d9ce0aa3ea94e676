using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class LeaderEpochTests
{
    [Fact]
    public void After_a_crash_epochs_start_where_they_started_wherever_the_recovery_begins()
    {
        for (var recoveryPoint = 0; recoveryPoint <= 15; recoveryPoint++)
        {
            var log = new LogFixture();
            foreach (var epoch in new[] { 1, 2, 5 })
            {
                for (var i = 0; i < 5; i++)
                {
                    log.Log.Append(Batches.Plain(valueSize: LogConfig.Default.IndexIntervalBytes), new LeaderEpoch(epoch), log.NowMs);
                }
            }

            log.Log.Close();
            log.Reopen(new OpenState(false, new Offset(recoveryPoint), Offset.Zero, Offset.Zero));

            Assert.Equal([Start(1, 0), Start(2, 5), Start(5, 10)], log.View.LeaderEpochs.Entries.ToArray());
        }
    }

    [Fact]
    public void A_new_leaders_epoch_is_written_with_its_first_batch()
    {
        var log = new LogFixture();
        log.Log.Append(Batches.Plain(), new LeaderEpoch(1), log.NowMs);
        var path = Path.Combine(log.Log.DirectoryPath, LogFileNames.LeaderEpochCheckpoint);

        log.Log.AssignEpoch(new LeaderEpoch(2));
        Assert.Equal(new LeaderEpoch(2), log.View.LatestEpoch);
        Assert.Equal("0\n1\n1 0\n", AtomicFile.TryReadText(log.Disk, path));

        log.Log.Append(Batches.Plain(), new LeaderEpoch(2), log.NowMs);
        Assert.Equal("0\n2\n1 0\n2 1\n", AtomicFile.TryReadText(log.Disk, path));
    }

    [Fact]
    public void A_batch_of_an_epoch_that_began_before_does_not_begin_it_again()
    {
        var epochs = LeaderEpochCache.From([Start(1, 0), Start(2, 10), Start(3, 20)]);

        Assert.Equal([Start(1, 0), Start(2, 10)], epochs.With(new LeaderEpoch(2), new Offset(15)).Entries.ToArray());
        Assert.Same(epochs, epochs.With(new LeaderEpoch(3), new Offset(25)));
    }

    [Fact]
    public void A_batch_below_the_start_of_its_epoch_or_of_others_takes_their_place()
    {
        var epochs = LeaderEpochCache.From([Start(1, 0), Start(2, 10), Start(3, 20)]);

        Assert.Equal([Start(1, 0), Start(2, 5)], epochs.With(new LeaderEpoch(2), new Offset(5)).Entries.ToArray());
        Assert.Equal([Start(1, 0), Start(4, 10)], epochs.With(new LeaderEpoch(4), new Offset(10)).Entries.ToArray());
        Assert.Equal([Start(0, 0)], epochs.With(new LeaderEpoch(0), new Offset(0)).Entries.ToArray());
    }

    [Fact]
    public void On_a_full_disk_epochs_can_be_taken_away_but_not_added()
    {
        var disk = new MemoryFileSystem(seed: 0);
        disk.CreateDirectory("/data");
        var state = new DirectoryState("/data", new FileHandleCache(disk, 1), () => 0);
        var epochs = new EpochHistory(state, new PartitionDirectory("/data"));
        epochs.Add(new LeaderEpoch(1), new Offset(0));
        epochs.Add(new LeaderEpoch(2), new Offset(10));
        disk.FreeBytes = 0;

        Assert.Throws<DiskFullException>(() => epochs.Add(new LeaderEpoch(3), new Offset(20)));
        Assert.Equal(new LeaderEpoch(2), epochs.Cache.LatestEpoch);

        epochs.TruncateFromEnd(new Offset(10));
        Assert.Equal(new LeaderEpoch(1), epochs.Cache.LatestEpoch);
        Assert.False(state.IsOffline);
    }

    private static EpochStart Start(int epoch, long offset) => new(new LeaderEpoch(epoch), new Offset(offset));
}
