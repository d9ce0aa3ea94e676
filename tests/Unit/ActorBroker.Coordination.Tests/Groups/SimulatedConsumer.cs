using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Groups;

/// <summary>A consumer as clients behave: one group request at a time, joining again when told so, committing what it owns.</summary>
internal sealed class SimulatedConsumer(GroupSimulation simulation, int number, string? instance, bool requiresKnownId)
{
    private static readonly GroupProtocol Offer = new("range", GroupHarness.Subscription("t"));

    private string memberId = "";
    private int generation = -1;
    private bool isWaiting;
    private bool mustJoin = true;
    private GroupReply.Join? toSync;

    /// <summary>Replies to an earlier life are not heard.</summary>
    private int life;

    public int[] Owned { get; private set; } = [];

    public bool IsStable(int generation) => !mustJoin && toSync is null && this.generation == generation;

    public void Act()
    {
        if (isWaiting)
        {
            return;
        }

        var luck = simulation.Random.Next(100);
        if (luck < 3 && !mustJoin && instance is null)
        {
            Leave();
        }
        else if (luck < 20 && Owned.Length > 0)
        {
            Commit();
        }
        else if (luck < 22)
        {
            mustJoin = true; // its subscription changed, or it thinks so
        }
        else if (luck < 90)
        {
            ActCalmly();
        }
    }

    public void ActCalmly()
    {
        if (isWaiting)
        {
            return;
        }

        if (toSync is not null)
        {
            Sync(toSync);
        }
        else if (mustJoin)
        {
            Join();
        }
        else
        {
            Heartbeat();
        }
    }

    /// <summary>The process dies and starts again, remembering nothing but its static identity.</summary>
    public void Crash()
    {
        life++;
        isWaiting = false;
        memberId = "";
        Forget();
    }

    private void Forget()
    {
        mustJoin = true;
        toSync = null;
        generation = -1;
        Owned = [];
    }

    private void Ask<T>(Func<RequestToken, GroupRequest> request, Action<T> onReply)
        where T : GroupReply
    {
        var life = this.life;
        isWaiting = true;
        simulation.Send(request, reply =>
        {
            if (life != this.life)
            {
                return;
            }

            isWaiting = false;
            if (reply is T answer)
            {
                onReply(answer);
            }
        });
    }

    private void Join()
    {
        var memberId = this.memberId;
        Ask<GroupReply.Join>(token => new GroupRequest.Join(
            token, memberId, NextUuid(), instance, requiresKnownId && instance is null, SupportsSkippingAssignment: true, $"c{number}", "h",
            10_000, 20_000, "consumer", [Offer]), joined =>
            {
                if (joined.Error == CoordinatorError.None)
                {
                    simulation.CheckGeneration(joined.GenerationId);
                    if (instance is not null && lastStaticId.Length > 0 && lastStaticId != joined.MemberId)
                    {
                        simulation.Inherit(lastStaticId, joined.MemberId);
                    }

                    this.memberId = lastStaticId = joined.MemberId;
                    generation = joined.GenerationId;
                    mustJoin = false;
                    toSync = joined;
                    Owned = [];
                }
                else
                {
                    Forget();
                    this.memberId = joined.Error switch
                    {
                        CoordinatorError.MemberIdRequired => joined.MemberId,
                        CoordinatorError.RebalanceInProgress => this.memberId,
                        _ => "",
                    };
                }
            });
    }

    private string lastStaticId = "";

    private void Sync(GroupReply.Join joined)
    {
        var assignments = joined.LeaderId == memberId && !joined.SkipAssignment && joined.Members.Count > 0
            ? GroupSimulation.Assign(joined.Members)
            : new Dictionary<string, ReadOnlyMemory<byte>>();
        Ask<GroupReply.Sync>(token => new GroupRequest.Sync(token, joined.GenerationId, memberId, instance, "consumer", joined.ProtocolName, assignments), synced =>
        {
            toSync = null;
            if (synced.Error == CoordinatorError.None)
            {
                Owned = GroupSimulation.Decode(synced.Assignment);
                simulation.CheckAssignment(generation, memberId, Owned);
            }
            else
            {
                Refused(synced.Error);
            }
        });
    }

    private void Heartbeat() =>
        Ask<GroupReply.Heartbeat>(token => new GroupRequest.Heartbeat(token, generation, memberId, instance), reply => Refused(reply.Error));

    private void Commit()
    {
        var partition = Owned[simulation.Random.Next(Owned.Length)];
        var offset = simulation.NowMs;
        Ask<GroupReply.CommitOffsets>(token => new GroupRequest.CommitOffsets(token, generation, memberId, instance, null,
            [new OffsetToCommit(new TopicPartition("t", partition), new Offset(offset), LeaderEpoch.Unknown, "")]), reply =>
        {
            if (reply.Errors[0] == CoordinatorError.None)
            {
                simulation.Acknowledged(partition, offset);
            }

            Refused(reply.Errors[0]);
        });
    }

    private void Leave()
    {
        var left = memberId;
        Crash();
        simulation.Send(token => new GroupRequest.Leave(token, [new MemberIdentity(left, null)]), _ => { });
    }

    private void Refused(CoordinatorError error)
    {
        if (error is CoordinatorError.UnknownMemberId or CoordinatorError.FencedInstanceId)
        {
            memberId = "";
        }

        if (error is CoordinatorError.UnknownMemberId or CoordinatorError.FencedInstanceId or CoordinatorError.IllegalGeneration or CoordinatorError.RebalanceInProgress)
        {
            Forget();
        }
    }

    private Guid NextUuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        simulation.Random.NextBytes(bytes);
        return new Guid(bytes);
    }
}
