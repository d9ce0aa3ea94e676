using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Sharing;

/// <summary>What Apache Kafka 4.3 answers to the same requests.</summary>
public class SharePartitionTests
{
    private static readonly LogBatch[] Log = [Batch(0, 4), Batch(5, 9), Batch(10, 14), Batch(15, 19)];
    private readonly SharePartition partition = new(Offset.Zero, [], new SharePartitionSettings(), default);
    private MonotonicTime now;

    [Fact]
    public void Whole_batches_are_given_out_unless_the_limit_is_exact()
    {
        Assert.Equal([Records(0, 4, 1), Records(5, 9, 1)], Acquire(maxRecords: 6, batchSize: 3));
        Assert.Equal([Records(10, 12, 1)], Acquire(maxRecords: 3, isExact: true));
    }

    [Fact]
    public void Released_records_come_again_with_a_larger_count_and_rejected_ones_never()
    {
        Acquire(maxRecords: 6);
        Acquire(maxRecords: 3, isExact: true);
        Assert.Equal(AcknowledgeResult.AwaitsWrite, Acknowledge(0, 2, AcknowledgeType.Accept));
        Write();
        Assert.Equal(AcknowledgeResult.Done, Acknowledge(0, 2, AcknowledgeType.Accept)); // below the start: once more harms nobody
        Assert.Equal(AcknowledgeResult.AwaitsWrite, Acknowledge(3, 5, AcknowledgeType.Release, AcknowledgeType.Release, AcknowledgeType.Reject));
        Write();
        Assert.Equal(AcknowledgeResult.Done, Acknowledge(6, 7, AcknowledgeType.Renew));
        Assert.Equal([Records(3, 4, 2), Records(13, 19, 1)], Acquire(maxRecords: 100));
        Assert.Empty(Acquire(maxRecords: 100));
    }

    [Fact]
    public void A_write_tells_the_start_from_before_it_and_how_many_behind_are_done()
    {
        Acquire(maxRecords: 100);
        Acknowledge(0, 2, AcknowledgeType.Accept);
        Acknowledge(5, 5, AcknowledgeType.Reject);
        Write();
        Acknowledge(3, 4, AcknowledgeType.Accept);
        var change = partition.BeginWrite()!;
        Assert.Equal((new Offset(3), 3), (change.StartOffset, change.DeliveryCompleteCount));
        Assert.Equal([new StateBatch(new Offset(3), new Offset(4), DeliveryState.Acknowledged, 1)], change.Batches);
        partition.EndWrite(isWritten: true, now);
        Assert.Equal(new Offset(6), partition.StartOffset);
    }

    [Fact]
    public void Nobody_may_touch_a_record_while_its_acknowledgement_is_written()
    {
        Acquire(maxRecords: 100);
        Acknowledge(0, 0, AcknowledgeType.Release);
        Assert.Equal(AcknowledgeResult.InvalidRecordState, Acknowledge(0, 0, AcknowledgeType.Accept));
        Assert.Empty(Acquire(maxRecords: 100));
        partition.BeginWrite();
        partition.EndWrite(isWritten: false, now);
        Assert.Equal(AcknowledgeResult.AwaitsWrite, Acknowledge(0, 0, AcknowledgeType.Accept));
    }

    [Fact]
    public void Others_may_have_what_a_member_kept_for_too_long()
    {
        Acquire(maxRecords: 5);
        Assert.Equal(now + 30_000, partition.Expire(now));
        now += 30_000;
        Assert.Null(partition.Expire(now));
        Assert.Equal(AcknowledgeResult.InvalidRecordState, Acknowledge(0, 4, AcknowledgeType.Accept));
        Assert.Equal([Records(0, 4, 2)], Acquire(maxRecords: 5));
    }

    [Fact]
    public void A_record_that_comes_back_again_and_again_is_delivered_alone_in_the_end_and_then_archived()
    {
        var deliveries = new List<AcquiredRecords>();
        for (var i = 0; i < 5; i++)
        {
            deliveries.AddRange(Acquire(maxRecords: 4).Where(static records => records.First == Offset.Zero));
            partition.Release("member", now);
        }

        Assert.Equal([Records(0, 4, 1), Records(0, 4, 2), Records(0, 4, 3), Records(0, 1, 4), Records(0, 0, 5)], deliveries);
        Write();
        Assert.Equal(new Offset(1), partition.StartOffset);
    }

    [Fact]
    public void What_is_given_up_is_done_when_it_has_reached_the_dead_letter_topic()
    {
        partition.Settings = new SharePartitionSettings { KeepsDeadLetters = true, DeliveryCountLimit = 2 };
        Acquire(maxRecords: 5);
        Acknowledge(0, 4, AcknowledgeType.Reject, AcknowledgeType.Reject, AcknowledgeType.Release, AcknowledgeType.Gap, AcknowledgeType.Accept);
        Assert.Null(partition.FindDeadLetters()); // the next leader would still give them out
        Write();
        Assert.Equal(new DeadLetters(new Offset(0), new Offset(1), 1, IsRejected: true), partition.FindDeadLetters());
        Acquire(maxRecords: 1, isExact: true);
        partition.Release("member", now);
        Write();
        Assert.Equal(Offset.Zero, partition.StartOffset);

        partition.Archive(new Offset(0), new Offset(1));
        Write();
        Assert.Equal(new DeadLetters(new Offset(2), new Offset(2), 2, IsRejected: false), partition.FindDeadLetters());
        partition.Archive(new Offset(2), new Offset(2));
        Write();
        Assert.Null(partition.FindDeadLetters());
        Assert.Equal(new Offset(5), partition.StartOffset);
    }

    [Fact]
    public void The_next_leader_goes_on_with_dead_letters_that_have_not_reached_their_topic()
    {
        var settings = new SharePartitionSettings { KeepsDeadLetters = true };
        var next = new SharePartition(Offset.Zero, [new StateBatch(new Offset(0), new Offset(1), DeliveryState.Archiving, 5), new StateBatch(new Offset(2), new Offset(3), DeliveryState.Archiving, 1)], settings, now);

        Assert.Equal(new DeadLetters(new Offset(0), new Offset(1), 5, IsRejected: false), next.FindDeadLetters());
        next.Archive(new Offset(0), new Offset(1));
        Assert.Equal(new DeadLetters(new Offset(2), new Offset(3), 1, IsRejected: true), next.FindDeadLetters());
    }

    [Fact]
    public void No_more_records_are_out_than_the_group_allows()
    {
        partition.Settings = new SharePartitionSettings { MaxRecordLocks = 8 };
        Assert.Equal([Records(0, 9, 1)], Acquire(maxRecords: 100, batchSize: 100)); // the last batch is never cut
        Assert.False(partition.CanAcquire(now));
        Assert.Empty(Acquire(maxRecords: 100));
        Acknowledge(4, 4, AcknowledgeType.Release);
        Write();
        Assert.Equal([Records(4, 4, 2)], Acquire(maxRecords: 100));
    }

    [Fact]
    public void A_record_that_comes_back_waits_twice_as_long_each_time_and_others_go_on()
    {
        partition.Settings = new SharePartitionSettings { RedeliveryBackoffMs = 1_000, RedeliveryBackoffMaxMs = 3_000, MaxRecordLocks = 8 };
        foreach (var waitMs in new[] { 1_000, 2_000, 3_000, 3_000 })
        {
            Acquire(maxRecords: 1, isExact: true);
            Acknowledge(0, 0, AcknowledgeType.Release);
            Write();
            Assert.Equal(now + waitMs, partition.Expire(now));
            now += waitMs - 1;
            Assert.NotEqual(Offset.Zero, partition.FindNext(now));
            now += 1;
            Assert.Equal(Offset.Zero, partition.FindNext(now));
        }

        Acquire(maxRecords: 1, isExact: true);
        partition.Settings = partition.Settings with { DeliveryCountLimit = 10 };
        partition.Release("member", now);
        for (var first = 1; first < 19; first += 6) // more than may be out at once
        {
            Assert.Equal(6, Acquire(maxRecords: 6, isExact: true).Sum(static records => records.Last - records.First + 1));
            Acknowledge(first, first + 5, AcknowledgeType.Accept);
            Write();
        }

        Assert.Equal((Offset.Zero, new Offset(19)), (partition.StartOffset, partition.EndOffset));
    }

    [Fact]
    public void When_too_many_records_wait_there_are_no_new_ones()
    {
        partition.Settings = new SharePartitionSettings { RedeliveryBackoffMs = 1_000, MaxDelayedRecords = 5 };
        Acquire(maxRecords: 5);
        partition.Release("member", now);
        Assert.False(partition.CanAcquire(now));
        Assert.Empty(Acquire(maxRecords: 5));
        now += 1_000;
        Assert.Equal([Records(0, 4, 2)], Acquire(maxRecords: 5));
    }

    [Fact]
    public void What_waits_begins_to_wait_anew_at_the_next_leader()
    {
        var settings = new SharePartitionSettings { RedeliveryBackoffMs = 1_000 };
        var next = new SharePartition(Offset.Zero, [new StateBatch(new Offset(0), new Offset(1), DeliveryState.Available, 2)], settings, now);

        Assert.Equal(new Offset(2), next.FindNext(now));
        Assert.Equal(now + 2_000, next.Expire(now));
        Assert.Equal(Offset.Zero, next.FindNext(now + 2_000));
    }

    [Fact]
    public void A_record_with_a_time_of_its_own_is_delivered_then_and_others_before()
    {
        partition.Settings = new SharePartitionSettings { SchedulesRecords = true, HasDeliveryTimes = true, LookAheadRecords = 5 };
        Assert.Empty(Acquire(maxRecords: 100)); // nobody has looked at any
        partition.Schedule([Scheduled(0, 1), Scheduled(2, 2, now + 5_000), Scheduled(3, 3), new ScheduledRecords(new Offset(4), new Offset(4), default, IsPassedOver: true)]);
        Assert.True(partition.IsToSchedule(now));

        Assert.Equal([Records(0, 1, 1), Records(3, 3, 1)], Acquire(maxRecords: 100));
        Assert.Equal(now + 5_000, partition.Expire(now));
        now += 5_000;
        Assert.Equal([Records(2, 2, 1)], Acquire(maxRecords: 100));
    }

    [Fact]
    public void Records_of_the_highest_priority_go_first_and_those_of_the_same_in_order()
    {
        partition.Settings = new SharePartitionSettings { SchedulesRecords = true, OrdersByPriority = true };
        partition.Schedule([Scheduled(0, 1), Scheduled(2, 3) with { Priority = 5 }, Scheduled(4, 6), Scheduled(7, 7) with { Priority = 5 }, Scheduled(8, 9, now + 1) with { Priority = 9 }]);

        Assert.Equal([Records(2, 3, 1), Records(7, 7, 1)], Acquire(maxRecords: 100));
        partition.Release("member", now);
        Assert.Equal([Records(2, 2, 2)], Acquire(maxRecords: 1, isExact: true));
        now += 1;
        Assert.Equal([Records(8, 9, 1)], Acquire(maxRecords: 100));
        Assert.Equal([Records(3, 3, 2), Records(7, 7, 2)], Acquire(maxRecords: 100));
        Assert.Equal([Records(0, 1, 1), Records(4, 6, 1)], Acquire(maxRecords: 100));
        Assert.False(partition.HasAvailable(now));
    }

    [Fact]
    public void The_next_leader_looks_again_at_what_nobody_was_given()
    {
        var settings = new SharePartitionSettings { SchedulesRecords = true, HasDeliveryTimes = true };
        var next = new SharePartition(Offset.Zero, [new StateBatch(new Offset(0), new Offset(3), DeliveryState.Acknowledged, 1), new StateBatch(new Offset(8), new Offset(9), DeliveryState.Acknowledged, 1)], settings, now);

        Assert.Equal(new Offset(4), next.FindUnscheduled());
        Assert.False(next.HasAvailable(now));
        next.Schedule([Scheduled(4, 4), Scheduled(5, 5, now + 1)]);
        Assert.Equal(new Offset(4), next.FindNext(now));
        Assert.Equal(new Offset(6), next.FindUnscheduled());
        next.Schedule([Scheduled(6, 9)]);
        Assert.Equal(new Offset(10), next.FindUnscheduled());
    }

    [Fact]
    public void What_the_log_has_dropped_is_done()
    {
        Acquire(maxRecords: 100);
        partition.DropBelow(new Offset(7));
        Assert.Equal(AcknowledgeResult.Done, Acknowledge(0, 6, AcknowledgeType.Accept));
        Assert.Equal(AcknowledgeResult.AwaitsWrite, Acknowledge(5, 9, AcknowledgeType.Accept));
        Write();
        Assert.Equal(new Offset(10), partition.StartOffset);
    }

    [Fact]
    public void A_member_cannot_speak_of_what_was_never_delivered()
    {
        Acquire(maxRecords: 5);
        Assert.Equal(AcknowledgeResult.InvalidRequest, Acknowledge(3, 6, AcknowledgeType.Accept));
        Assert.Equal(AcknowledgeResult.InvalidRecordState, Acknowledge(7, 8, AcknowledgeType.Accept));
        Assert.Equal(AcknowledgeResult.InvalidRecordState, partition.Acknowledge("other", [new Acknowledgement(new Offset(0), new Offset(1), [AcknowledgeType.Accept])], now));
    }

    private static LogBatch Batch(long first, long last) => new(new Offset(first), new Offset(last));

    private static ScheduledRecords Scheduled(long first, long last, MonotonicTime notBefore = default) => new(new Offset(first), new Offset(last), notBefore);

    private static AcquiredRecords Records(long first, long last, short count) => new(new Offset(first), new Offset(last), count);

    private IReadOnlyList<AcquiredRecords> Acquire(int maxRecords, int batchSize = 100, bool isExact = false)
    {
        var next = partition.FindNext(now);
        return partition.Acquire(new AcquireRequest("member", maxRecords, batchSize, isExact), [.. Log.Where(batch => batch.Last >= next)], now);
    }

    private AcknowledgeResult Acknowledge(long first, long last, params AcknowledgeType[] types) =>
        partition.Acknowledge("member", [new Acknowledgement(new Offset(first), new Offset(last), types)], now);

    private void Write()
    {
        Assert.NotNull(partition.BeginWrite());
        partition.EndWrite(isWritten: true, now);
    }
}
