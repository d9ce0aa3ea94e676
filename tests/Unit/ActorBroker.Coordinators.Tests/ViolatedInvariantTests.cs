using ActorBroker.Coordination;
using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Coordinators.Tests;

public sealed class ViolatedInvariantTests : IAsyncLifetime
{
    private readonly ActorSystem system = ActorSystem.Create("violations");
    private readonly MemoryCoordinatorLog log = new() { LeaderEpoch = new LeaderEpoch(1) };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => system.Terminate();

    [Fact]
    public async Task A_coordinator_acknowledges_nothing_logs_the_violation_and_reloads_its_partition()
    {
        using var errors = Inbox.Create(system);
        system.EventStream.Subscribe(errors.Receiver, typeof(Error));
        var setup = new CoordinatorSetup<Note, NoteReply>("__notes", new NoteKind(), new NoteCodec());
        var coordinator = system.ActorOf(ActorProps.Of(() => new CoordinatorActor<Note, NoteReply>(
            0, () => log.LeaderEpoch, _ => log, setup, new CoordinatorDirectory(), TimeProvider.System)));
        await Eventually.Holds(async () => (await Ask(coordinator, token => new WriteNote(token, "kept"))).Error == CoordinatorError.None);
        log.Hold = true;
        var second = Ask(coordinator, token => new WriteNote(token, "second"));
        var third = Ask(coordinator, token => new WriteNote(token, "third"));
        await Eventually.Holds(() => log.HeldCount == 2);

        // The third write is reported as committed before the second.
        coordinator.Tell(new CoordinatorEvent.WriteCompleted(3, WriteOutcome.Written), ActorRefs.NoSender);

        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, (await second).Error);
        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, (await third).Error);
        errors.ReceiveWhere(static line => line is Error { Message: ActorLine { EventId.Id: 6003 } }, Eventually.Deadline);
        await Eventually.Holds(async () => (await Ask(coordinator, token => new ReadNote(token))).Text == "kept");
    }

    private static Task<NoteReply> Ask(IActorRef coordinator, Func<RequestToken, CoordinatorEvent.Request> request)
    {
        var completion = new TaskCompletionSource<NoteReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = new CoordinatorCall<NoteReply>("a", request(CoordinatorCall.NextToken()), completion.SetResult);
        coordinator.Tell(call, ActorRefs.NoSender);
        return completion.Task.WaitAsync(Eventually.Deadline);
    }
}
