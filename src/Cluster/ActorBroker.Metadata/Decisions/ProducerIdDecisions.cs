namespace ActorBroker.Metadata.Decisions;

/// <summary>Blocks of producer ids for brokers.</summary>
internal static class ProducerIdDecisions
{
    /// <summary>Producer ids handed to a broker at a time.</summary>
    private const int BlockSize = 1000;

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
