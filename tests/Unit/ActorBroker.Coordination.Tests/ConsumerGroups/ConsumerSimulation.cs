using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>
/// Members that join, heartbeat, leave for good or for a while, crash and miss answers, topics that grow, writes that fail, and coordinators that take over. Checked after each step: what members believe to own is theirs alone.
/// </summary>
internal sealed class ConsumerSimulation(int seed)
{
    private readonly Random random = new(seed);
    private readonly ConsumerFixture fixture = new(ConsumerGroupSettings.Default with { AssignmentIntervalMs = seed % 2 * 1_000 });
    private readonly List<Member> members = [];
    private int lastId;

    public void Run(int steps)
    {
        for (var i = 0; i < steps; i++)
        {
            Step();
            AssertDisjoint();
        }

        // Everybody heartbeats for as long as a crashed member's session lasts, and then some.
        for (var i = 0; i < 30; i++)
        {
            fixture.Group.Advance(5_000);
            members.ForEach(member => Beat(member, isHeard: true));
            AssertDisjoint();
        }

        var partitions = fixture.Topics.Find("t")!.PartitionCount;
        Assert.True(members.Count == 0 || members.Sum(static member => member.Owned.Count) == partitions, $"Seed {seed}: of {partitions} partitions members own {string.Join(" | ", members.Select(static member => member.Owned))}");
        Assert.Equal(members.Count == 0 ? GroupState.Empty : GroupState.Stable, members.Count == 0 && fixture.Group.Overview is null ? GroupState.Empty : fixture.Group.Overview!.State);
    }

    private void Step()
    {
        var member = members.Count > 0 ? members[random.Next(members.Count)] : null;
        switch (random.Next(100))
        {
            case < 8 when members.Count < 8:
                members.Add(new Member($"m{++lastId}", lastId % 3 == 0 ? $"i{lastId}" : null));
                break;
            case < 10 when member is not null:
                Leave(member, -1);
                members.Remove(member);
                break;
            case < 13 when member is { Instance: not null, Epoch: > 0 }:
                Leave(member, -2);
                members[members.IndexOf(member)] = new Member($"m{++lastId}", member.Instance);
                break;
            case < 15 when member is { Instance: null }:
                members.Remove(member); // it crashes
                break;
            case < 17:
                fixture.Topics.Set("t", fixture.Topics.Find("t")!.PartitionCount + 1);
                break;
            case < 19:
                fixture.Group.Reload();
                break;
            case < 24 when member is not null:
                BeatInVain(member);
                break;
            case < 40:
                fixture.Group.Advance(random.Next(1_500));
                break;
            case var luck when member is not null:
                Beat(member, isHeard: luck < 95);
                break;
        }
    }

    private void Leave(Member member, int epoch) => fixture.Group.Call<ConsumerHeartbeatReply>(ConsumerFixture.Request(member.Id, epoch, instance: member.Instance));

    /// <param name="isHeard">Whether the answer reaches the member.</param>
    private void Beat(Member member, bool isHeard)
    {
        var reply = fixture.Group.Call<ConsumerHeartbeatReply>(RequestOf(member));
        if (isHeard)
        {
            member.Take(reply);
        }
        else
        {
            member.IsUnsure = true;
        }
    }

    /// <summary>The log does not take what the heartbeat leads to.</summary>
    private void BeatInVain(Member member)
    {
        fixture.Group.HoldWrites = true;
        var token = fixture.Group.Send(RequestOf(member));
        fixture.Group.CompleteHeld(WriteOutcome.Unavailable);
        member.Take(fixture.Group.Reply<ConsumerHeartbeatReply>(token)!);
    }

    private static Func<RequestToken, GroupRequest> RequestOf(Member member) => member switch
    {
        { Epoch: 0 } => ConsumerFixture.Request(member.Id, 0, ["t"], owned: PartitionSet.Empty, instance: member.Instance, rebalanceMs: 300_000),
        { IsUnsure: true } => ConsumerFixture.Request(member.Id, member.Epoch, ["t"], owned: member.Owned, instance: member.Instance, rebalanceMs: 300_000),
        _ => ConsumerFixture.Request(member.Id, member.Epoch, owned: member.Told.Equals(member.Owned) ? null : member.Tell(), instance: member.Instance),
    };

    private void AssertDisjoint()
    {
        var owners = new Dictionary<TopicIdPartition, string>();
        foreach (var member in members)
        {
            foreach (var partition in member.Owned)
            {
                Assert.True(owners.TryAdd(partition, member.Id), $"Seed {seed}: {partition} belongs to {owners.GetValueOrDefault(partition)} and to {member.Id}");
            }
        }
    }

    /// <summary>A consumer, as clients of Kafka behave.</summary>
    private sealed class Member(string id, string? instance)
    {
        public string Id { get; } = id;

        public string? Instance { get; } = instance;

        public int Epoch { get; private set; }

        public PartitionSet Owned { get; private set; } = PartitionSet.Empty;

        /// <summary>What the coordinator was told that it owns.</summary>
        public PartitionSet Told { get; private set; } = PartitionSet.Empty;

        /// <summary>An answer was missed: the next request tells everything.</summary>
        public bool IsUnsure { get; set; }

        public PartitionSet Tell() => Told = Owned;

        public void Take(ConsumerHeartbeatReply reply)
        {
            switch (reply.Error)
            {
                case CoordinatorError.None:
                    (Epoch, Owned, IsUnsure) = (reply.MemberEpoch, reply.Assignment ?? Owned, false);
                    break;
                case CoordinatorError.UnknownMemberId or CoordinatorError.FencedMemberEpoch or CoordinatorError.GroupIdNotFound:
                    (Epoch, Owned, Told, IsUnsure) = (0, PartitionSet.Empty, PartitionSet.Empty, false);
                    break;
                case CoordinatorError.CoordinatorNotAvailable or CoordinatorError.UnreleasedInstanceId:
                    IsUnsure = true;
                    break;
                default:
                    throw new InvalidOperationException($"{Id}: {reply.Error} {reply.Message}");
            }
        }
    }
}
