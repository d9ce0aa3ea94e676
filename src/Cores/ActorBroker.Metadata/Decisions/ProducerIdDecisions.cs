using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Blocks of producer ids for brokers.</summary>
internal static class ProducerIdDecisions
{
    /// <summary>Producer ids handed to a broker at a time.</summary>
    private const int BlockSize = 1000;

    /// <summary>A client of the source can invent any id. The limit leaves 2^62 ids to assign, so the counter cannot overflow.</summary>
    private const long MaxFloor = 1L << 62;

    public static VerdictReply Decide(Draft draft, RaiseProducerIdFloor command)
    {
        var floor = Math.Min(command.Floor, MaxFloor);
        if (floor > draft.Image.NextProducerId)
        {
            draft.Add(new ProducerIdsAllocated(NodeId.None, new BrokerEpoch(-1), floor));
        }

        if (floor > draft.Image.ProducerIdFloor)
        {
            draft.Add(new ProducerIdFloorRaised(floor));
        }

        return new VerdictReply(Verdict.Ok);
    }

    public static ControllerReply Decide(Draft draft, AllocateProducerIds command)
    {
        if (Registrations.ProblemOf(draft.Image, command.Broker, command.BrokerEpoch) is { } problem)
        {
            return new VerdictReply(problem);
        }

        var first = draft.Image.NextProducerId;
        draft.Add(new ProducerIdsAllocated(command.Broker, command.BrokerEpoch, first + BlockSize));
        return new ProducerIdBlock(first, BlockSize);
    }
}
