using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Queues.WorkQueues;

namespace ActorBroker.Queues.Tests;

public sealed class QueueCheckpointTests
{
    private const string Stored = "01" + "0000000000000102" + "070005" + "01" + "00000001000200030405060708090A0B" + "03"
        + "01" + "02AC0209001402" + "0604" + "01" + "0603" + "02" + "01" + "0A00" + "010A";

    [Fact]
    public void A_checkpoint_has_its_stored_form()
    {
        var checkpoint = new QueueCheckpoint
        {
            Sequence = 258,
            LeaderEpoch = 7,
            RangesEnd = 5,
            Clients = [new(new("00000001-0002-0003-0405-060708090a0b"), 3)],
            Levels = [new(2, 300, 9, 0, 20, [6, 10])],
            Rejected = [new(6, DeathReason.DeliveryLimit)],
            Rotation = 2,
            Returns = [new(10, 0)],
            Seen = [10],
        };

        Assert.Equal(Stored, Convert.ToHexString(checkpoint.Encode()));
        Assert.Equal(Stored, Convert.ToHexString(QueueCheckpoint.Decode(Convert.FromHexString(Stored)).Encode()));
    }

    [Fact]
    public void Annotations_have_their_stored_form()
    {
        var table = """[{"x-try":2},{"x-try":"int32"}]"""u8.ToArray();
        var stored = Stored + "000000000000" + "01" + "0A1F" + Convert.ToHexString(table);
        var annotations = new EntryAnnotations([]);
        annotations.Add(10, FieldTable.Of(("x-try", 2)));

        var written = QueueCheckpoint.Decode(Convert.FromHexString(Stored)) with { Annotations = annotations.BeginWrite(0) };
        var read = QueueCheckpoint.Decode(Convert.FromHexString(stored));

        Assert.Equal(stored, Convert.ToHexString(written.Encode()));
        var message = new EntryAnnotations(read.Annotations).Apply(10, new("", "", MessageProperties.None, default));
        Assert.Equal(2, message.Properties.Headers!["x-try"]);
        Assert.Empty(read.Below(10).Annotations);
    }

    [Fact]
    public void Annotations_beyond_the_limit_are_counted_until_a_message_leaves()
    {
        var annotations = new EntryAnnotations([]);
        var large = FieldTable.Of(("x-trace", new string('t', (EntryAnnotations.MaxBytes / 2) + 1)));

        annotations.Add(1, large);
        annotations.Add(2, large);
        annotations.Remove(1);
        annotations.Add(3, large);

        Assert.Equal(1, annotations.Overflows);
        Assert.Equal(3, Assert.Single(annotations.BeginWrite(0)).Key);
        Assert.Empty(annotations.BeginWrite(4));
    }

    [Fact]
    public void Nothing_is_finished_beyond_the_end_of_a_truncated_log()
    {
        var checkpoint = QueueCheckpoint.Decode(Convert.FromHexString(Stored)).Below(9);

        Assert.Equal([5, 7, 8], Enumerable.Range(0, 30).Where(offset => checkpoint.IsFinished(checkpoint.Find(2), offset)));
    }

    [Fact]
    public void A_full_TTL_history_shortens_no_deadline()
    {
        var periods = Enumerable.Range(1, 40).Select(static index => new EarlierTtl(index, index * 7 % 11)).ToList();
        var settings = new QueueSettings { EarlierTtls = periods.Aggregate(Array.Empty<EarlierTtl>(), TtlHistory.Append) };

        Assert.Equal(TtlHistory.MaxCount, settings.EarlierTtls.Length);
        Assert.All(periods, period => Assert.True(settings.MessageTtlAt(period.UntilMs) >= period.TtlMs));
    }

    [Fact]
    public void Leaders_and_the_cleaner_agree_on_what_is_finished_with_few_ranges()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            var queue = new RankedQueue(new(seed));
            for (var step = 0; step < 300; step++)
            {
                queue.Step();
            }
        }
    }

    /// <summary>A priority queue that may store two ranges ahead, next to the set of its unfinished messages.</summary>
    private sealed class RankedQueue(Random random)
    {
        private static readonly QueueSettings Settings = new() { MaxPriority = 3 };

        private readonly List<MessageFacts> log = [];
        private readonly HashSet<MessageFacts> unfinished = [];
        private readonly List<MessageFacts> held = [];
        private readonly SortedSet<long> finishedInRanges = [];
        private ShareProgressState stored = new(0, 0, []);
        private QueueProgress progress = null!;
        private QueueCore? core;

        public void Step()
        {
            core ??= TakeOver();
            log.Where(one => one.Offset >= core.CountedEnd).ToList().ForEach(one => core.Window.Count(one.Offset, 1, one.Priority));
            Assert.Equal(unfinished.Count - held.Count, core.ReadyCount);
            switch (random.Next(200))
            {
                case < 80:
                    log.Add(new(log.Count, 1, (byte)random.Next(4), 0, null));
                    unfinished.Add(log[^1]);
                    break;
                case < 130 when core.ReadyCount > 0:
                    Get(core);
                    break;
                case < 190 when held.Count > 0:
                    var message = held[random.Next(held.Count)];
                    Assert.True(core.Settle(default, message.Offset, Settlement.Acknowledge));
                    held.Remove(message);
                    unfinished.Remove(message);
                    break;
                case 190:
                    core.Purge();
                    unfinished.IntersectWith(held);
                    break;
                case > 190:
                    Write(core);
                    held.Clear();
                    core = null;
                    break;
            }
        }

        private QueueCore TakeOver()
        {
            progress = new(stored.Ranges, log.Count, stored.Checkpoint is { } bytes ? QueueCheckpoint.Decode(bytes) : new());
            var next = new QueueCore(Settings, stored.StartOffset, progress, maxHeld: 1000, priorityWindow: 2);

            // A leader can write before it has counted its log.
            Write(next);
            return next;
        }

        private void Get(QueueCore leader)
        {
            while (leader.Window.NextToLoad is { } level)
            {
                leader.Window.Load(log.First(one => leader.Window.IsInTail(level, one)), null);
            }

            if (leader.MustWait(0))
            {
                Write(leader);
            }

            held.Add(unfinished.Except(held).MinBy(static one => (-one.Priority, one.Offset)));
            Assert.Equal(held[^1].Offset, leader.Head!.Offset);
            Assert.True(leader.TryGet(default, isAutoAck: false, 0, static (_, _) => 1));
        }

        private void Write(QueueCore leader)
        {
            var change = leader.BeginWrite();
            progress.EndWrite();
            finishedInRanges.UnionWith(change.Ranges.SelectMany(static range => Enumerable.Sequence(range.First, range.Last, 1)));
            stored = change with { Ranges = [.. finishedInRanges.Select(static one => new ShareProgressRange(one, one, true, 1))] };
            var finished = new FinishedMessages(Settings, stored, leaderEpoch: 0);
            Assert.True(unfinished.SetEquals(log.Where(one => !finished.Contains(one.Offset, [(byte)('0' + one.Priority)]))));
        }
    }
}
