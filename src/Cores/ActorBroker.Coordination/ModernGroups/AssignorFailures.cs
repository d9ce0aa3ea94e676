using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ModernGroups;

/// <summary>Asks the group's actor to log an assignor's exception.</summary>
internal sealed record LogAssignorFailure(string Assignor, int Epoch, Exception Error) : CoordinatorTask;

/// <summary>Reports the exceptions of a group's assignor. Logs one per epoch, because every heartbeat retries.</summary>
internal sealed class AssignorFailures(CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    private int? loggedEpoch;

    /// <summary>Gets the error message for the member whose request caused the latest failure.</summary>
    public string LastMessage { get; private set; } = "";

    public void Report(string assignor, int epoch, Exception error)
    {
        LastMessage = $"Failed to compute a new target assignment for epoch {epoch}: {error.Message}";
        if (loggedEpoch != epoch)
        {
            loggedEpoch = epoch;
            effects.Start(new LogAssignorFailure(assignor, epoch, error));
        }
    }
}
