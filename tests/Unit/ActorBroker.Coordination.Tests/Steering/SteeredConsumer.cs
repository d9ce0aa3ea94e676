using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Steering;

/// <summary>A consumer that knows nothing about steering. It commits as it goes and when it revokes, and handles responses late.</summary>
internal sealed class SteeredConsumer(SteeringSimulation simulation, int index, MemberStyle style, bool isStatic, bool isTransactional)
{
    private const string Topic = SteeringSimulation.Topic;

    /// <summary>A partition has no position until its committed offset is fetched.</summary>
    private readonly Dictionary<int, (long Offset, int Moves)?> positions = [];
    private readonly ProducerId producer = new(index + 1);
    private readonly string? instance = isStatic ? $"instance-{index}" : null;
    private Action? inbox;
    private string memberId = "";
    private int generation = -1;
    private int life;
    private int stalledTurns;
    private bool isWaiting;
    private bool mustJoin = true;
    private bool isInTransaction;

    public IEnumerable<int> Owned => positions.Keys;

    public int? MovesSeen(int partition) => positions[partition]?.Moves;

    public static byte[] Subscription(IEnumerable<int> owned) =>
        [0, 1, .. GroupHarness.Subscription(Topic)[2..], .. Assignment(owned)[2..^4]];

    public static byte[] Assignment(IEnumerable<int> partitions) => ConsumerAssignment.Write(1, partitions.GroupBy(static _ => Topic));

    public void Stall(int turns) => stalledTurns = turns;

    /// <summary>An open transaction stays until the next life aborts it.</summary>
    public void Crash()
    {
        life++;
        inbox = null;
        isWaiting = false;
        Lose(isUnknown: true);
    }

    public void Act()
    {
        if (stalledTurns-- > 0 || isWaiting)
        {
            return;
        }

        var (handle, luck) = (inbox, simulation.Random.Next(6));
        inbox = null;
        if (handle is not null)
        {
            handle();
        }
        else if (isInTransaction && luck == 0)
        {
            // Its marker can arrive long after the consumer has rejoined.
            isInTransaction = false;
            simulation.EndTransaction(producer, isCommit: true);
        }
        else if (mustJoin && style != MemberStyle.Consumer)
        {
            Revoke(style == MemberStyle.Eager ? [.. Owned] : [], Join);
        }
        else if (luck < 3 && !mustJoin)
        {
            Process();
        }
        else
        {
            Heartbeat();
        }
    }

    private void Send<T>(Func<RequestToken, GroupRequest> request, Action<T> handle)
        where T : GroupReply
    {
        var sender = life;
        isWaiting = true;
        simulation.Send<T>(request, reply =>
        {
            if (sender == life)
            {
                isWaiting = false;
                inbox = () => handle(reply);
            }
        });
    }

    private void Process()
    {
        foreach (var partition in Owned.ToList())
        {
            positions[partition] = positions[partition] is var (offset, moves) ? (offset + 1, moves) : simulation.FetchOffset(partition);
        }

        Commit([.. Owned], static () => { });
    }

    private void Commit(int[] partitions, Action then)
    {
        OffsetToCommit[] offsets =
        [
            .. from partition in partitions
               where positions.GetValueOrDefault(partition) is not null
               let position = positions[partition]!.Value
               select new OffsetToCommit(new(Topic, partition), new(position.Offset), LeaderEpoch.Unknown, $"{position.Moves}"),
        ];
        if (offsets is [])
        {
            then();
            return;
        }

        isInTransaction |= isTransactional;
        ProducerIdentity? transaction = isTransactional ? new(producer, default) : null;
        Send<GroupReply.CommitOffsets>(
            token => new GroupRequest.CommitOffsets(
                token, generation, memberId, instance, null, offsets, transaction)
            { KnowsMemberEpochs = true },
            _ => then());
    }

    private void Revoke(int[] partitions, Action then) => Commit(partitions, () =>
    {
        Array.ForEach(partitions, partition => positions.Remove(partition));
        then();
    });

    private void Assign(HashSet<int> assigned)
    {
        int[] revoked = [.. Owned.Except(assigned)];
        Revoke(revoked, () =>
        {
            assigned.ToList().ForEach(partition => positions.TryAdd(partition, null));
            mustJoin = style == MemberStyle.Cooperative && revoked is not [];
        });
    }

    private void Lose(bool isUnknown)
    {
        positions.Clear();
        mustJoin = true;
        generation = -1;
        memberId = isUnknown ? "" : memberId;
    }

    private void OnError(CoordinatorError error)
    {
        mustJoin |= error == CoordinatorError.RebalanceInProgress;
        if (error is CoordinatorError.UnknownMemberId or CoordinatorError.FencedInstanceId or CoordinatorError.IllegalGeneration
            or CoordinatorError.FencedMemberEpoch)
        {
            Lose(isUnknown: error != CoordinatorError.IllegalGeneration);
        }
    }

    private void Heartbeat()
    {
        if (style != MemberStyle.Consumer)
        {
            Send<GroupReply.Heartbeat>(GroupHarness.Beat(memberId, generation, instance), reply => OnError(reply.Error));
            return;
        }

        memberId = memberId is "" ? $"member-{index}-{simulation.Random.Next()}" : memberId;
        var topic = simulation.Topics.Find(Topic)!.Id;
        var owned = PartitionSet.Of(Owned.Select(partition => new TopicIdPartition(topic, partition)));
        Send<ConsumerHeartbeatReply>(
            token => new ConsumerHeartbeat(
                token, memberId, mustJoin ? 0 : generation, instance, null, "client", "/host", 20_000, [Topic], null, null, owned),
            reply =>
            {
                OnError(reply.Error);
                if (reply is { Error: CoordinatorError.None, Assignment: { } assigned })
                {
                    generation = reply.MemberEpoch;
                    Assign([.. assigned[topic]]);
                }
            });
    }

    private void Join()
    {
        GroupProtocol protocol = new(style == MemberStyle.Eager ? "range" : "cooperative-sticky", Subscription(Owned.Order()));
        Send<GroupReply.Join>(GroupHarness.Join(memberId, instance, rebalanceMs: 6_000, protocols: protocol), joined =>
        {
            OnError(joined.Error);
            if (joined.Error == CoordinatorError.None)
            {
                memberId = joined.MemberId;
                generation = joined.GenerationId;
                Send<GroupReply.Sync>(token =>
                    new GroupRequest.Sync(token, generation, memberId, instance, null, null, Lead(joined)), OnSynced);
            }
        });
    }

    private void OnSynced(GroupReply.Sync synced)
    {
        OnError(synced.Error);
        if (synced.Error == CoordinatorError.None)
        {
            Assign([.. ConsumerAssignment.Read(synced.Assignment.Span, out _)!.Select(static one => one.Partition)]);
        }
    }

    /// <summary>Assigns round-robin. A partition that another member still owns is left out until the next rebalance.</summary>
    private static Dictionary<string, ReadOnlyMemory<byte>> Lead(GroupReply.Join joined)
    {
        var owners = joined.Members
            .SelectMany(static member => ConsumerSubscription.Read(member.Metadata.Span)!.Owned, static (member, one) => (member, one))
            .ToLookup(static pair => pair.one.Partition, static pair => pair.member.MemberId);
        return joined.Members.Index().ToDictionary(static one => one.Item.MemberId, one => (ReadOnlyMemory<byte>)Assignment(
            Enumerable.Range(0, SteeringSimulation.Partitions).Where(partition =>
                partition % joined.Members.Count == one.Index && owners[partition].All(owner => owner == one.Item.MemberId))));
    }
}
