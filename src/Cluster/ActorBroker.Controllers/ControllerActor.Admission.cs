using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Controllers;

/// <summary>Keeps duplicate, expired and oversized commands out of the journal.</summary>
public sealed partial class ControllerActor
{
    /// <summary>Decisions share a batch up to this size. A larger decision gets a separate batch.</summary>
    private const int MaxSharedBatchBytes = 1 << 20;

    private ReceiptCache receipts = null!;

    private Decided Admit(ControllerCommand command, IActorRef sender, MonotonicTime now)
    {
        var header = command.Forwarding;
        var tracked = ClientCommands.Includes(command) ? header : null;
        if (tracked is not null && receipts.Find(tracked) is { } earlier)
        {
            return Unchanged(earlier);
        }

        if (header is { Epoch: { } addressed } && (addressed != epoch.Value || now - began > header.DeadlineMs))
        {
            return Unchanged(ControllerSupervisor.Refusal("the request expired before it reached the controller"));
        }

        command = command is UpdateFeatures update ? update with { OtherNodes = setup.OtherNodes?.Invoke() } : command;
        var decision = core.Decide(speculative, command, now);
        var receipt = tracked is null ? null : CommandReceipt.Of(tracked.Id, decision.Reply);
        var stored = decision.Events.IsEmpty ? null : receipt;
        var (total, limited) = ClientCommands.Measure(command, decision, stored?.SizeInBytes ?? 0);
        if (limited > setup.MaxRequestBytes)
        {
            return Unchanged(ClientCommands.TooLarge($"it writes {limited} bytes of metadata, and the limit is {setup.MaxRequestBytes}"));
        }

        if (receipt is not null)
        {
            receipts.Add(receipt);
        }

        return new Decided(decision, sender, now) { IsForwarded = header is not null, Receipt = stored, Bytes = total };

        // The reply waits for all earlier decisions, and so for the commit of the first attempt.
        Decided Unchanged(ControllerReply reply) =>
            new(new Decision([], reply, speculative), sender, now) { IsForwarded = header is not null };
    }

    private ControllerReply ReplyTo(Decided decided) => decided.Decision.Reply with
    {
        Version = committed.Version,
        Clock = decided.IsForwarded ? new ControllerClock(epoch.Value, MonotonicTime.Of(setup.Time) - began) : null,
    };
}
