using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.ConsumerGroups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Steering;

public enum MemberStyle
{
    Eager,
    Cooperative,
    Consumer,
}

/// <summary>
/// One group with consumers that crash and stall, an operator whose commands are interrupted, writes that fail, and a coordinator that
/// is killed at any step. Each commit names the number of moves that its consumer has seen, so an outdated one is recognized.
/// </summary>
internal sealed class SteeringSimulation
{
    public const string Topic = "t";
    public const int Partitions = 4;

    private readonly ModernGroupKind[] kinds;
    private readonly List<SteeredConsumer> consumers;
    private readonly SimulatedOperator operatorOnCall;
    private readonly Dictionary<RequestToken, Action<GroupReply>> waiting = [];
    private readonly Queue<GroupEffect.Write> writes = [];

    /// <summary>A record, a record of a transaction, or the marker of one.</summary>
    private readonly List<(GroupRecord? Record, ProducerId? Producer, bool IsCommit)> log = [];
    private readonly int[] moves = new int[Partitions];
    private GroupCore core;
    private long lastToken;
    private long nowMs = 1_000_000;
    private long wakeAtMs = long.MaxValue;

    public SteeringSimulation(int seed, MemberStyle style)
    {
        Random = new(seed);
        Topics.Set(Topic, Partitions);
        kinds = [new ConsumerGroupKind(Topics, [new UniformAssignor()], static _ =>
            ConsumerGroupSettings.Default with { SessionTimeoutMs = 10_000 })];
        core = NewCore();
        consumers = [.. Enumerable.Range(0, 3).Select(index =>
            new SteeredConsumer(this, index, style, isStatic: Random.Next(3) == 0, isTransactional: Random.Next(3) == 0))];
        operatorOnCall = new(this);
    }

    public Random Random { get; }

    public TestCatalog Topics { get; } = new();

    /// <summary>Gets the partitions that the operator has seen released, and has not asked to resume since.</summary>
    public HashSet<int> Released { get; } = [];

    public int AppliedMoves => moves.Sum();

    public void Run(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            var consumer = consumers[Random.Next(consumers.Count)];
            Action action = Random.Next(1_000) switch
            {
                < 500 => consumer.Act,
                < 620 => () => operatorOnCall.Act(mayStart: true),
                < 900 => () => CompleteWrite(Random.Next(60) == 0 ? WriteOutcome.Unavailable : WriteOutcome.Written),
                < 982 => () => Advance(Random.Next(600)),
                < 985 => () => consumer.Stall(Random.Next(400)),
                < 988 => consumer.Crash,
                < 992 => operatorOnCall.Interrupt,
                < 994 => () => Step(new CoordinatorEvent.Sweep()),
                _ => KillCoordinator,
            };
            action();
        }
    }

    /// <summary>Without faults, the pending command finishes, and a resume returns every partition to exactly one consumer.</summary>
    public void CheckRecovery()
    {
        Settle();
        Assert.Null(core.Stored.Steering?.Move);
        operatorOnCall.ResumeAll();
        Settle();
        Step(new CoordinatorEvent.Sweep());
        Settle();
        Assert.Null(core.Stored.Steering);
        Assert.Equal(Enumerable.Range(0, Partitions), consumers.SelectMany(static consumer => consumer.Owned).Order());
        Assert.All(consumers, consumer =>
            Assert.All(consumer.Owned, partition => Assert.Equal(moves[partition], consumer.MovesSeen(partition))));
    }

    public void Send<T>(Func<RequestToken, GroupRequest> request, Action<T> onReply)
        where T : GroupReply
    {
        var token = new RequestToken(++lastToken);
        waiting.Add(token, reply => onReply((T)reply));
        Step(request(token));
    }

    /// <summary>Returns the committed offset with the number of moves so far; null while a transaction may change it.</summary>
    public (long Offset, int Moves)? FetchOffset(int partition)
    {
        FetchedOffset fetched = default;
        Send<GroupReply.FetchOffsets>(
            token => new GroupRequest.FetchOffsets(token, [new(Topic, partition)], RequireStable: true),
            reply => fetched = reply.Offsets[0]);
        return fetched.Error == CoordinatorError.None ? (Math.Max(0, fetched.Offset.Value), moves[partition]) : null;
    }

    public void EndTransaction(ProducerId producer, bool isCommit)
    {
        // A marker follows the transaction's offsets in the log.
        while (writes.Any(write => write.Transaction?.Id == producer))
        {
            CompleteWrite(WriteOutcome.Written);
        }

        log.Add((null, producer, isCommit));
        Step(new CoordinatorEvent.TransactionEnded(producer, isCommit));
    }

    private GroupCore NewCore() => new("g", GroupSettings.Default with { InitialRebalanceDelayMs = 0 }, kinds);

    private void Settle()
    {
        consumers.ForEach(static consumer => consumer.Stall(0));
        for (var round = 0; round < 600; round++)
        {
            consumers.ForEach(static consumer => consumer.Act());
            operatorOnCall.Act(mayStart: false);
            while (writes.Count > 0)
            {
                CompleteWrite(WriteOutcome.Written);
            }

            Advance(200);
        }
    }

    private void Step(CoordinatorEvent happened)
    {
        foreach (var effect in core.Step(happened, nowMs))
        {
            switch (effect)
            {
                case GroupEffect.Reply reply:
                    Assert.True(waiting.Remove(reply.Token, out var onReply), "A request has two replies.");
                    onReply(reply.Result);
                    break;
                case GroupEffect.Write write:
                    writes.Enqueue(write);
                    break;
                case GroupEffect.WakeAt wake:
                    wakeAtMs = wake.AtMs;
                    break;
                case GroupEffect.Removed when happened is not CoordinatorEvent.Unload:
                    core = NewCore();
                    break;
            }
        }
    }

    private void CompleteWrite(WriteOutcome outcome)
    {
        if (writes.TryDequeue(out var write))
        {
            if (outcome == WriteOutcome.Written)
            {
                Append(write);
            }

            Step(new CoordinatorEvent.WriteCompleted(write.WriteId, outcome));
        }
    }

    private void Append(GroupEffect.Write write)
    {
        foreach (var commit in write.Records.OfType<GroupRecord.OffsetCommit>())
        {
            var partition = commit.Partition.Partition;
            if (write.Records[0] is GroupRecord.Steering)
            {
                Assert.DoesNotContain(core.Undecided.All, open =>
                    open is GroupRecord.OffsetCommit other && other.Partition == commit.Partition);
                moves[partition]++;
                operatorOnCall.OnApplied(partition);
                continue;
            }

            Assert.False(Released.Contains(partition), $"Partition {partition} was committed after it had been released.");
            Assert.True(
                commit.Offset.Metadata == $"{moves[partition]}", $"A commit from before a move has undone it in partition {partition}.");
        }

        log.AddRange(write.Records.Select(record => ((GroupRecord?)record, write.Transaction?.Id, false)));
    }

    private void Advance(long ms)
    {
        nowMs += ms;
        if (wakeAtMs <= nowMs)
        {
            wakeAtMs = long.MaxValue;
            Step(new CoordinatorEvent.Tick());
        }
    }

    /// <summary>Some of the writes in flight reach the log, although nobody is told.</summary>
    private void KillCoordinator()
    {
        writes.Take(Random.Next(writes.Count + 1)).ToList().ForEach(Append);
        Step(new CoordinatorEvent.Unload());
        Assert.Empty(waiting);
        writes.Clear();
        core = NewCore();
        wakeAtMs = long.MaxValue;
        foreach (var (record, producer, isCommit) in log)
        {
            if (record is null)
            {
                core.Decide(producer!.Value, isCommit);
            }
            else if (producer is { } open)
            {
                core.Hold(open, record);
            }
            else
            {
                core.Apply(record);
            }
        }

        Step(new CoordinatorEvent.Loaded());
    }
}
