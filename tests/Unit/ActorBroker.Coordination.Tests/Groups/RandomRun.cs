using System.Text;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Groups;

/// <summary>
/// Requests in any order, from members that do not mind what they are told; writes that end late, and some that fail. After each step the group must know of its
/// log what somebody knows who reads it.
/// </summary>
internal sealed class RandomRun(int seed)
{
    private static readonly string?[] Instances = [null, null, "i", "j"];

    private readonly Random random = new(seed);
    private readonly GroupHarness group = new(GroupSettings.Default with { InitialRebalanceDelayMs = seed % 3 * 1_000, MaxSize = seed % 5 == 0 ? 3 : int.MaxValue }) { HoldWrites = true };

    /// <summary>Ids that were given out, with the identity they belong to.</summary>
    private readonly List<(string Id, string? Instance)> members = [("who", null)];

    private readonly List<(long Token, string? Instance)> joins = [];

    /// <summary>Reads the log while it is written.</summary>
    private readonly GroupCore reader = new("g", GroupSettings.Default);

    private int readCount;

    /// <summary>How often the group was stable, so that a test can tell that it tests something.</summary>
    public int StableCount { get; private set; }

    private bool WritesFail => seed % 2 == 0;

    public void Step()
    {
        Act();
        TakeIds();
        for (; readCount < group.Log.Count; readCount++)
        {
            reader.Apply(group.Log[readCount]);
        }

        Assert.Equal(Describe(reader.Stored), Describe(group.Core.Stored));
        if (group.IsRemoved)
        {
            group.Reload();
        }
    }

    private void EndWrites()
    {
        while (group.Held.TryDequeue(out var write))
        {
            group.Complete(write, WriteOutcome.Written);
        }
    }

    private void TakeIds()
    {
        foreach (var join in joins.Where(join => group.Reply<GroupReply.Join>(join.Token) is not null).ToList())
        {
            joins.Remove(join);
            if (group.Reply<GroupReply.Join>(join.Token)!.MemberId is { Length: > 0 } id)
            {
                members.Add((id, join.Instance));
            }
        }
    }

    /// <summary>Everybody joins and syncs, and every write ends well; who asks then hears the same from this coordinator and from the next one.</summary>
    public void CheckAtRest()
    {
        EndWrites();
        if (random.Next(2) == 0)
        {
            var present = members.TakeLast(4).Distinct().ToList();
            present.ForEach(member => Join(member.Id, member.Instance));
            group.Advance(12_000);
            TakeIds();
            members.TakeLast(8).Distinct().ToList().ForEach(member => Sync(member.Id, member.Instance, group.Core.Generation));
            EndWrites();
        }

        // The record of an empty group may have failed: the next coordinator waits for the sessions of its last members then. And it has a group rebalance that is too
        // large, which static members that are away can make it.
        if (group.Core.MemberCount <= group.Settings.MaxSize && (group.Core.State == GroupState.Stable || (group.Core.State == GroupState.Empty && !WritesFail)))
        {
            StableCount += group.Core.State == GroupState.Stable ? 1 : 0;
            var loaded = Load();
            loaded.Step(new CoordinatorEvent.Loaded(), group.NowMs);
            Assert.Equal(Describe(loaded, group.NowMs), Describe(group.Core, group.NowMs));
        }
    }

    private void Act()
    {
        var (id, instance) = members[^random.Next(1, Math.Min(members.Count, 6) + 1)];
        var generation = group.Core.Generation - (random.Next(10) == 0 ? 1 : 0);
        switch (random.Next(24))
        {
            case < 3:
                Join("", Instances[random.Next(Instances.Length)]);
                break;
            case < 7:
                Join(id, instance);
                break;
            case < 12:
                Sync(id, instance, generation);
                break;
            case 12:
                group.Send(Leave(new MemberIdentity(id, instance)));
                break;
            case < 15:
                group.Send(Commit(random.Next(1_000), random.Next(2) == 0 ? "" : id, random.Next(2) == 0 ? -1 : generation, partition: random.Next(3), instance: instance));
                break;
            case 15:
                group.Send(token => new GroupRequest.DeleteOffsets(token, [new TopicPartition("t", random.Next(3))]));
                break;
            case 16:
                Rarely();
                break;
            case 17:
                group.Advance(random.Next(4_000));
                break;
            default:
                if (group.Held.TryDequeue(out var write))
                {
                    group.Complete(write, WritesFail && random.Next(6) == 0 ? (WriteOutcome)random.Next(1, 7) : WriteOutcome.Written);
                }

                break;
        }
    }

    private void Rarely()
    {
        switch (random.Next(6))
        {
            case 0:
                group.Send(token => new GroupRequest.Delete(token));
                break;
            case 1:
                group.Step(new CoordinatorEvent.TopicsDeleted(new HashSet<string> { "t" }));
                break;
            case 2:
                group.Step(new CoordinatorEvent.Sweep());
                break;
            case 3:
                group.Advance(70_000);
                break;
        }
    }

    /// <summary>Whoever leads assigns something else each time.</summary>
    private void Sync(string memberId, string? instance, int generation) => group.Send(token => new GroupRequest.Sync(
        token, generation, memberId, instance, null, null,
        members.DistinctBy(member => member.Id).ToDictionary(member => member.Id, _ => (ReadOnlyMemory<byte>)BitConverter.GetBytes(random.Next()))));

    private void Join(string memberId, string? instance) => joins.Add((group.Send(GroupHarness.Join(
        memberId, instance, requireKnown: instance is null && random.Next(2) == 0, skipping: random.Next(2) == 0, sessionMs: 30_000, rebalanceMs: 10_000)), instance));

    private GroupCore Load()
    {
        var core = new GroupCore("g", group.Settings);
        group.Log.ForEach(core.Apply);
        return core;
    }

    private static string Describe(StoredGroup stored)
    {
        var text = new StringBuilder();
        foreach (var (partition, offset) in stored.Offsets.OrderBy(entry => entry.Key.Partition))
        {
            text.AppendLine($"{partition} {offset}");
        }

        if (stored.Snapshot is { } snapshot)
        {
            text.AppendLine($"{snapshot with { Members = [] }}");
            foreach (var member in snapshot.Members)
            {
                text.AppendLine($"{member with { Subscription = default, Assignment = default }} {Hex(member.Subscription)} {Hex(member.Assignment)}");
            }
        }

        return text.ToString();
    }

    private static string Describe(GroupCore core, long nowMs)
    {
        var described = (GroupReply.Describe)core.Step(new GroupRequest.Describe(new RequestToken(-1)), nowMs).OfType<GroupEffect.Reply>().Single().Result;
        var text = new StringBuilder($"{core.Generation} {described with { Members = [] }}\n");
        foreach (var member in described.Members)
        {
            text.AppendLine($"{member with { Metadata = default, Assignment = default }} {Hex(member.Metadata)} {Hex(member.Assignment)}");
        }

        return text.ToString();
    }

    private static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexStringLower(bytes.Span);
}
