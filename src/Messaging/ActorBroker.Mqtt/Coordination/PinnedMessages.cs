using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>The older messages that have left their backlogs, but may have to be sent again. It includes some finished ones.</summary>
internal sealed class PinnedMessages
{
    private long[] limits = [];

    public HashSet<StreamOffset> Positions { get; private set; } = [];

    /// <summary>Starts a new set, for the messages below the given offsets.</summary>
    public void Reset(long[] offsets)
    {
        limits = offsets;
        Positions = [];
    }

    public void Add(CoordinatedSession session)
    {
        foreach (var delivery in session.Progress.InFlight ?? [])
        {
            if (!delivery.IsReleased)
            {
                Add(delivery.At);
            }
        }

        foreach (var assignment in session.Assigned)
        {
            Add(assignment.At);
        }
    }

    public void Add(StreamOffset position)
    {
        if (position.IsBefore(limits))
        {
            Positions.Add(position);
        }
    }
}
