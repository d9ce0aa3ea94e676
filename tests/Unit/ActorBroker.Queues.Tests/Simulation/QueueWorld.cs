using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Tests.Simulation;

/// <summary>A durable queue with random settings, clients and failovers. A replaced leader can keep delivering.</summary>
internal sealed class QueueWorld
{
    private readonly Random random;
    private readonly SimulatedStore store = new();
    private readonly HashSet<long> delivered = [];
    private readonly HashSet<long> deliveredUnflagged = [];
    private readonly Dictionary<SimulatedLeader, HashSet<long>> finishedAtTakeover = [];
    private SimulatedLeader leader;
    private SimulatedLeader? replaced;
    private int lastId;

    public QueueWorld(int seed)
    {
        random = new(seed);
        var isQuorum = random.Next(2) == 0;
        Settings = new()
        {
            IsQuorum = isQuorum,
            MaxPriority = (byte)(isQuorum ? 0 : Sometimes(9) ?? 0),
            HasSingleActiveConsumer = random.Next(5) == 0,
            MessageTtlMs = Sometimes(300),
            MaxLength = Sometimes(20),
            MaxLengthBytes = Sometimes(1000),
            DeliveryLimit = isQuorum ? Sometimes(4) : null,
            DeadLetterExchange = "dead",
        };
        (MaxHeld, PriorityWindow) = (1 + (int)(Sometimes(10) ?? 1000), 1 + (int)(Sometimes(10) ?? 100_000));
        leader = TakeOver();
    }

    public QueueSettings Settings { get; }

    public int MaxHeld { get; }

    public int PriorityWindow { get; }

    public long NowMs { get; private set; }

    /// <summary>Gets the messages that any leader has acknowledged, purged or dead-lettered.</summary>
    public HashSet<long> Finished { get; } = [];

    public long ExpiryOf(MessageFacts facts) => facts.EnqueuedMs + new[] { facts.TtlMs, Settings.MessageTtlMs }.Min() ?? long.MaxValue;

    public bool WasFinishedAtTakeover(SimulatedLeader of, long offset) => finishedAtTakeover[of].Contains(offset);

    /// <summary>A replaced leader can make the first delivery after its successor has made a flagged one.</summary>
    public void RecordDelivery(long offset, bool isFlagged, bool isFenced)
    {
        Assert.True(delivered.Add(offset) || isFlagged || isFenced, $"the redelivery of {offset} is not flagged");
        Assert.True(isFlagged || deliveredUnflagged.Add(offset), $"{offset} was delivered twice without the flag");
    }

    public void Run(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            Step(replaced is not null && random.Next(6) == 0 ? replaced : leader);
        }

        leader.Holders.ToList().ForEach(holder => leader.Cancel(holder, releases: true));
        var drain = NextId();
        leader.Subscribe(drain, new(IsAutoAck: true));
        leader.Grant(drain, int.MaxValue, int.MaxValue);
        for (var round = 0; !leader.IsDrained; round++)
        {
            Assert.True(round < 1000, "the queue does not drain");
            leader.Count(int.MaxValue);
            leader.Advance(64);
            leader.ConfirmDeadLetter(random);
            leader.StepWrite();
        }

        CheckNothingIsLost();
        Assert.All(store.Log, facts => Assert.True(store.Start > facts.Offset, $"the space of {facts.Offset} is not freed"));
    }

    private void Step(SimulatedLeader node)
    {
        var holder = node.Holders.ElementAtOrDefault(random.Next(4));
        switch (random.Next(100))
        {
            case < 20:
                Publish();
                break;
            case < 35:
                node.Count(random.Next(1, 20));
                break;
            case < 40:
                node.Subscribe(NextId(), new(random.Next(6) == 0, random.Next(10) == 0, random.Next(-1, 2)));
                break;
            case < 52:
                node.Grant(holder, random.Next(4), random.Next(40));
                break;
            case < 68:
                node.Settle(random, (Settlement)(random.Next(5) % 3));
                break;
            case < 72:
                node.Cancel(holder, releases: random.Next(2) == 0);
                break;
            case < 76:
                node.Get(NextId());
                break;
            case < 81:
                node.ConfirmDeadLetter(random);
                break;
            case < 93:
                node.StepWrite();
                break;
            case < 96:
                NowMs += random.Next(60);
                node.Core.TrimExcess();
                break;
            case < 97:
                node.Purge();
                break;
            case < 99:
                FailOver();
                break;
        }

        if (random.Next(3) > 0)
        {
            node.Advance(random.Next(1, 8));
        }
    }

    /// <summary>A gap stands for transaction markers and aborted records. A long one crosses the reserved offsets.</summary>
    private void Publish()
    {
        store.Log.Add(new(store.End, random.Next(100), (byte)(Sometimes(12) ?? 0), NowMs, Sometimes(200)));
        store.End += 1 + (random.Next(12) == 0 ? random.Next(12_000) : Sometimes(2) ?? 0);
    }

    private void FailOver()
    {
        if (random.Next(2) == 0)
        {
            leader.LoseResponse();
        }

        leader.FencedAt = store.End;
        (replaced, leader) = (random.Next(2) == 0 ? leader : null, TakeOver());
        CheckNothingIsLost();
    }

    private SimulatedLeader TakeOver()
    {
        var next = new SimulatedLeader(this, store);
        finishedAtTakeover[next] = [.. store.Log.Select(facts => facts.Offset).Where(store.IsFinished)];
        return next;
    }

    private void CheckNothingIsLost() =>
        Assert.DoesNotContain(store.Log, facts => !Finished.Contains(facts.Offset) && store.IsFinished(facts.Offset));

    private long? Sometimes(int below) => random.Next(3) == 0 ? random.Next(below) : null;

    private Guid NextId() => new(++lastId, 0, 0, new byte[8]);
}
