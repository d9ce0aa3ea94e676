namespace ActorBroker.Metadata.Decisions;

/// <summary>Unregisters controllers (KIP-1312), and registers them again.</summary>
internal static class ControllerRegistrationDecisions
{
    public static VerdictReply Decide(Draft draft, SetControllerRegistration command)
    {
        var wasRegistered = !draft.Image.UnregisteredControllers.Contains(command.Id);
        if (!wasRegistered && !command.IsRegistered)
        {
            return new(new Verdict(MetadataError.ControllerNotRegistered, $"Controller ID {command.Id} is not currently registered."));
        }

        if (wasRegistered != command.IsRegistered)
        {
            draft.Add(command.IsRegistered ? new ControllerReregistered(command.Id) : new ControllerUnregistered(command.Id));
        }

        return new(Verdict.Ok);
    }
}
