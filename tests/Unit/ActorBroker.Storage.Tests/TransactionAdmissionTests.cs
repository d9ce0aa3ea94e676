using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>Records of a transaction come into a log only when somebody will end it (KIP-890).</summary>
public sealed class TransactionAdmissionTests
{
    private const long Producer = 7;
    private static readonly ProducerId Id = new(Producer);
    private static readonly ProducerEpoch Epoch = new(0);

    private readonly LogFixture log = new();

    [Fact]
    public void Records_of_a_transaction_that_nobody_knows_are_refused()
    {
        Assert.Equal(AppendStatus.InvalidTransactionState, Append(0));
        Assert.Equal(0, log.View.LogEndOffset.Value);
    }

    [Fact]
    public void Who_is_admitted_opens_the_transaction_and_goes_on_without_asking()
    {
        var number = Announce(sequence: 0);
        Assert.Equal(AppendStatus.InvalidTransactionState, Append(0));
        log.Log.AdmitTransaction(Id, Epoch, number);

        Assert.Equal(AppendStatus.Appended, Append(0));
        Assert.True(log.Log.HasTransaction(Id, Epoch));
        Assert.Equal(0, Announce(sequence: 1));
        Assert.Equal(AppendStatus.Appended, Append(1));
    }

    [Fact]
    public void A_late_batch_does_not_open_the_transaction_again_after_its_marker()
    {
        log.Append(Batches.Of(Producer, 0, 0, transactional: true));
        log.Append(Batches.Marker(Producer, 0, commit: true));

        Assert.False(log.Log.HasTransaction(Id, Epoch));
        Assert.Equal(AppendStatus.InvalidTransactionState, Append(1));
    }

    [Fact]
    public void A_marker_makes_an_earlier_admission_worthless()
    {
        var number = Announce(sequence: 0);
        log.Append(Batches.Marker(Producer, 0, commit: false));
        log.Log.AdmitTransaction(Id, Epoch, number);

        Assert.Equal(AppendStatus.InvalidTransactionState, Append(0));

        // The number of the next one is another.
        Announce(sequence: 0);
        log.Log.AdmitTransaction(Id, Epoch, number);
        Assert.Equal(AppendStatus.InvalidTransactionState, Append(0));
    }

    [Fact]
    public void The_marker_of_one_transaction_leaves_the_next_its_admission_where_each_has_an_epoch()
    {
        log.Append(Batches.Of(Producer, 5, 0, transactional: true));
        log.Log.AnnounceTransaction(new NewTransaction(Id, new ProducerEpoch(6), 0, true), 0, out var number);
        AppendCoordinated(Batches.Marker(Producer, 6, commit: true), version: 2);
        log.Log.AdmitTransaction(Id, new ProducerEpoch(6), number);

        Assert.Equal(AppendStatus.Appended, log.Log.Append(Batches.Of(Producer, 6, 0, transactional: true), LogFixture.Epoch, 0).Status);
    }

    [Fact]
    public void A_fenced_producer_hears_so_before_its_coordinator_is_asked()
    {
        log.Append(Batches.Of(Producer, 3, 0));

        Assert.Equal(AppendStatus.InvalidProducerEpoch, log.Log.AnnounceTransaction(new NewTransaction(Id, new ProducerEpoch(2), 0, false), 0, out _));
    }

    [Theory]
    [InlineData(true, AppendStatus.OutOfOrderSequence)]
    [InlineData(false, AppendStatus.Appended)]
    public void With_an_epoch_for_each_transaction_an_unknown_producer_begins_at_zero(bool raisesEpochs, AppendStatus expected)
    {
        var batch = Batches.Of(Producer, 0, 4, transactional: true);
        Transactions.Admit(log.Log, batch, raisesEpochs);

        Assert.Equal(expected, log.Log.Append(batch, LogFixture.Epoch, 0).Status);
    }

    [Fact]
    public void A_batch_waits_for_an_earlier_one_that_was_announced_as_well()
    {
        Announce(sequence: 4);
        log.Log.AdmitTransaction(Id, Epoch, Announce(sequence: 5));

        Assert.Equal(AppendStatus.OutOfOrderSequence, Append(5));
        Assert.Equal(AppendStatus.Appended, Append(4));
        Assert.Equal(AppendStatus.Appended, Append(5));
    }

    [Fact]
    public void A_full_disk_does_not_take_admissions_of_others_away()
    {
        log.Log.AdmitTransaction(Id, Epoch, Announce(sequence: 0));
        log.Append(Batches.Of(8, 0, 0));
        log.Disk.FreeBytes = 20;
        Assert.Equal(AppendStatus.DiskFull, log.Append(Batches.Of(8, 0, 1)).Status);
        log.Disk.FreeBytes = long.MaxValue;

        Assert.Equal(AppendStatus.Appended, Append(0));
    }

    [Fact]
    public void What_a_coordinator_writes_has_no_sequences()
    {
        var batch = Batches.Of(Producer, 0, 0, transactional: true);
        Transactions.Admit(log.Log, batch);

        Assert.Equal([AppendStatus.Appended, AppendStatus.Appended], [AppendCoordinated(batch), AppendCoordinated(batch)]);
        Assert.Equal(AppendStatus.Appended, AppendCoordinated(Batches.Marker(Producer, 1, commit: true)));
        Assert.Equal(AppendStatus.InvalidProducerEpoch, AppendCoordinated(batch));
    }

    [Theory]
    [InlineData(0, 4, AppendStatus.InvalidProducerEpoch)]
    [InlineData(0, 5, AppendStatus.Appended)]
    [InlineData(1, 5, AppendStatus.Appended)]
    [InlineData(0, 6, AppendStatus.Appended)]
    [InlineData(2, 4, AppendStatus.InvalidProducerEpoch)]
    [InlineData(2, 5, AppendStatus.InvalidProducerEpoch)]
    [InlineData(2, 6, AppendStatus.Appended)]
    public void The_marker_of_an_open_transaction_has_the_epoch_that_its_version_wants(short version, short epoch, AppendStatus expected)
    {
        log.Append(Batches.Of(Producer, 5, 0, transactional: true));

        Assert.Equal(expected, AppendCoordinated(Batches.Marker(Producer, epoch, commit: true), version));
        Assert.Equal(expected == AppendStatus.Appended, !log.Log.HasTransaction(Id, new ProducerEpoch(5)));
    }

    [Fact]
    public void The_same_marker_may_come_again_and_the_epoch_after_it_begins_anew()
    {
        log.Append(Batches.Of(Producer, 5, 0, transactional: true));
        AppendCoordinated(Batches.Marker(Producer, 6, commit: true), version: 2);

        Assert.Equal(AppendStatus.Appended, AppendCoordinated(Batches.Marker(Producer, 6, commit: true), version: 2));
        Assert.Equal(6, Assert.Single(log.Log.DescribeProducers()).Epoch.Value);
        Assert.Equal(AppendStatus.InvalidProducerEpoch, log.Append(Batches.Of(Producer, 5, 1, transactional: true)).Status);
        Assert.Equal(AppendStatus.OutOfOrderSequence, log.Append(Batches.Of(Producer, 6, 1, transactional: true)).Status);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 6, 0, transactional: true)).Status);
    }

    [Fact]
    public void The_last_epoch_that_there_is_ends_its_own_transaction()
    {
        log.Append(Batches.Of(Producer, short.MaxValue, 0, transactional: true));

        Assert.Equal(AppendStatus.Appended, AppendCoordinated(Batches.Marker(Producer, short.MaxValue, commit: false), version: 2));
    }

    [Fact]
    public void The_transaction_that_readers_wait_for_is_known()
    {
        log.Append(Batches.Of(8, 0, 0, transactional: true));
        log.Append(Batches.Of(Producer, 2, 0, transactional: true));
        log.Append(Batches.Marker(8, 0, commit: true));
        log.Log.SetHighWatermark(log.View.LogEndOffset);

        Assert.Equal(new OpenTransaction(Id, new ProducerEpoch(2), new Offset(1)), log.Log.FindBlockingTransaction());
    }

    private long Announce(int sequence)
    {
        Assert.Equal(AppendStatus.Appended, log.Log.AnnounceTransaction(new NewTransaction(Id, Epoch, sequence, false), 0, out var number));
        return number;
    }

    private AppendStatus Append(int sequence) => log.Log.Append(Batches.Of(Producer, 0, sequence, transactional: true), LogFixture.Epoch, 0).Status;

    private AppendStatus AppendCoordinated(byte[] batch, short version = 0)
    {
        var results = new AppendResult[1];
        log.Log.Append([new AppendRequest(batch) { IsOfCoordinator = true, TransactionVersion = version }], results, LogFixture.Epoch, 0);
        return results[0].Status;
    }
}
