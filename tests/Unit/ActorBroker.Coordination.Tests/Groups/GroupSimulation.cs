using System.Text;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Groups;

/// <summary>
/// One group, the log that it writes to, and consumers that join, sync, heartbeat, commit, pause, leave and crash. Checked throughout:
/// each request has one reply, generations grow, one generation has one assignment, and no two members of it own the same partition.
/// </summary>
internal sealed class GroupSimulation
{
    private const int Partitions = 12;

    private readonly Random random;
    private readonly GroupSettings settings;
    private readonly List<SimulatedConsumer> consumers = [];
    private readonly Dictionary<long, Action<GroupReply>> waiting = [];
    private readonly HashSet<long> answered = [];
    private readonly Queue<GroupEffect.Write> writes = [];
    private readonly List<GroupRecord> log = [];

    /// <summary>Who owns a partition in a generation, as members were told.</summary>
    private readonly Dictionary<(int Generation, int Partition), string> owners = [];

    /// <summary>Acknowledged offsets, at least.</summary>
    private readonly Dictionary<int, long> acknowledged = [];

    private GroupCore core;
    private long lastToken;
    private long nowMs = 1_000_000;
    private long wakeAtMs = long.MaxValue;
    private int highestGeneration;

    public GroupSimulation(int seed)
    {
        random = new Random(seed);
        settings = GroupSettings.Default with
        {
            InitialRebalanceDelayMs = random.Next(2) * 3_000,
            MaxSize = random.Next(3) == 0 ? 6 : int.MaxValue,
        };
        core = new GroupCore("g", settings);
        for (var i = 0; i < 10; i++)
        {
            consumers.Add(new SimulatedConsumer(this, i, i % 3 == 0 ? $"instance-{i}" : null, requiresKnownId: i % 2 == 0));
        }
    }

    public long NowMs => nowMs;

    public Random Random => random;

    public void Run(int steps)
    {
        for (var i = 0; i < steps; i++)
        {
            var luck = random.Next(1_000);
            if (luck < 550)
            {
                consumers[random.Next(consumers.Count)].Act();
            }
            else if (luck < 800)
            {
                CompleteOneWrite(random.Next(30) == 0 ? (WriteOutcome)random.Next(1, 7) : WriteOutcome.Written);
            }
            else if (luck < 985)
            {
                Advance(random.Next(1_500));
            }
            else if (luck < 993)
            {
                consumers[random.Next(consumers.Count)].Crash();
            }
            else if (luck < 996)
            {
                Step(new CoordinatorEvent.Sweep());
            }
            else
            {
                CrashCoordinator();
            }
        }
    }

    /// <summary>No more faults: the group comes to rest.</summary>
    public void Settle()
    {
        for (var round = 0; round < 400; round++)
        {
            foreach (var consumer in consumers)
            {
                consumer.ActCalmly();
            }

            while (writes.Count > 0)
            {
                CompleteOneWrite(WriteOutcome.Written);
            }

            Advance(1_000);
        }
    }

    public void CheckSettled()
    {
        Assert.Equal(GroupState.Stable, core.State);
        var owners = consumers.Where(consumer => consumer.IsStable(core.Generation)).SelectMany(consumer => consumer.Owned).ToList();
        Assert.Equal(Enumerable.Range(0, Partitions), owners.Order());
        Assert.Empty(waiting);
    }

    public void Send(Func<RequestToken, GroupRequest> request, Action<GroupReply> onReply)
    {
        var token = new RequestToken(++lastToken);
        waiting.Add(token.Value, onReply);
        Step(request(token));
    }

    /// <summary>A client that is gone does not hear the reply, but it must still be sent.</summary>
    public void CheckAssignment(int generation, string memberId, IEnumerable<int> partitions)
    {
        foreach (var partition in partitions)
        {
            if (owners.TryGetValue((generation, partition), out var owner))
            {
                Assert.True(owner == memberId, $"Partition {partition} belongs to {owner} and {memberId} in generation {generation}.");
            }

            owners[(generation, partition)] = memberId;
        }
    }

    /// <summary>A static member's successor inherits what its old id owned.</summary>
    public void Inherit(string oldMemberId, string newMemberId)
    {
        foreach (var key in owners.Where(pair => pair.Value == oldMemberId).Select(pair => pair.Key).ToList())
        {
            owners[key] = newMemberId;
        }
    }

    public void CheckGeneration(int generation)
    {
        Assert.True(generation >= highestGeneration, $"Generation {generation} after {highestGeneration}.");
        highestGeneration = generation;
    }

    public void Acknowledged(int partition, long offset) => acknowledged[partition] = Math.Max(acknowledged.GetValueOrDefault(partition, -1), offset);

    public static byte[] Encode(IEnumerable<int> partitions) => Encoding.UTF8.GetBytes(string.Join(',', partitions));

    public static int[] Decode(ReadOnlyMemory<byte> assignment) => assignment.IsEmpty
        ? []
        : [.. Encoding.UTF8.GetString(assignment.Span).Split(',').Select(int.Parse)];

    public static IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Assign(IReadOnlyList<JoinedMember> members) => Enumerable.Range(0, Partitions)
        .GroupBy(partition => members[partition % members.Count].MemberId)
        .ToDictionary(group => group.Key, group => (ReadOnlyMemory<byte>)Encode(group));

    private void Step(CoordinatorEvent happened)
    {
        var generation = core.Generation;
        foreach (var effect in core.Step(happened, nowMs))
        {
            switch (effect)
            {
                case GroupEffect.Reply reply:
                    Assert.True(answered.Add(reply.Token.Value), $"Two replies to request {reply.Token.Value}.");
                    Assert.True(waiting.Remove(reply.Token.Value, out var onReply), $"A reply to nobody: {reply.Token.Value}.");
                    onReply(reply.Result);
                    break;
                case GroupEffect.Write write:
                    writes.Enqueue(write);
                    break;
                case GroupEffect.WakeAt wake:
                    wakeAtMs = wake.AtMs;
                    break;
                case GroupEffect.Removed:
                    Restart();
                    break;
            }
        }

        Assert.True(core.Generation >= generation || core.State == GroupState.Empty);
    }

    private void CompleteOneWrite(WriteOutcome outcome)
    {
        if (writes.TryDequeue(out var write))
        {
            if (outcome == WriteOutcome.Written)
            {
                log.AddRange(write.Records);
            }

            Step(new CoordinatorEvent.WriteCompleted(write.WriteId, outcome));
        }
    }

    private void Advance(long ms)
    {
        var endMs = nowMs + ms;
        while (wakeAtMs <= endMs)
        {
            nowMs = Math.Max(nowMs, wakeAtMs);
            wakeAtMs = long.MaxValue;
            Step(new CoordinatorEvent.Tick());
        }

        nowMs = endMs;
    }

    private void CrashCoordinator()
    {
        writes.Clear();
        foreach (var (token, onReply) in waiting.OrderBy(pair => pair.Key).ToList())
        {
            // The connection breaks.
            waiting.Remove(token);
            onReply(new GroupReply.Heartbeat(CoordinatorError.NotCoordinator));
        }

        Restart();
        CheckOffsets();
    }

    private void Restart()
    {
        core = new GroupCore("g", settings);
        wakeAtMs = long.MaxValue;
        writes.Clear();
        foreach (var record in log)
        {
            core.Apply(record);
        }

        Step(new CoordinatorEvent.Loaded());
        // Memory ran ahead of the log: generations that no assignment was written for are given out again.
        highestGeneration = core.Generation;
        foreach (var key in owners.Keys.Where(key => key.Generation > core.Generation).ToList())
        {
            Assert.Fail($"Generation {key.Generation} was assigned and is not in the log.");
        }
    }

    private void CheckOffsets()
    {
        GroupReply.FetchOffsets? fetched = null;
        Send(token => new GroupRequest.FetchOffsets(token, [.. Enumerable.Range(0, Partitions).Select(partition => new TopicPartition("t", partition))]),
            reply => fetched = (GroupReply.FetchOffsets)reply);
        foreach (var offset in fetched!.Offsets)
        {
            Assert.True(offset.Offset.Value >= acknowledged.GetValueOrDefault(offset.Partition.Partition, -1), $"An acknowledged offset of {offset.Partition} is lost.");
        }
    }
}
