using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Steering;

/// <summary>Runs one command at a time, with the requests of the admin client. After an interruption it runs the command again.</summary>
internal sealed class SimulatedOperator(SteeringSimulation simulation)
{
    private readonly HashSet<int> paused = [];
    private Command? command;
    private (SteeringAction Action, PendingMove? Move) next;
    private int partition;
    private int applied;
    private bool isWaiting;

    private enum Command
    {
        Pause,
        Resume,
        Reset,
        Skip,
        ResumeAll,
    }

    private PartitionSelection Partitions =>
        command == Command.ResumeAll ? PartitionSelection.All : PartitionSelection.Of([new(SteeringSimulation.Topic, partition)]);

    public void ResumeAll() => Start(Command.ResumeAll);

    public void Interrupt()
    {
        // Once the last request is sent, the command has reported its result.
        if (command is Command.Reset or Command.Skip && next.Action != SteeringAction.Finish && !isWaiting)
        {
            next = (SteeringAction.Describe, null);
        }
    }

    public void OnApplied(int moved)
    {
        Assert.True(moved == partition && ++applied == 1, "One command has moved the group twice.");
        if (!paused.Contains(partition))
        {
            simulation.Released.Remove(partition);
        }
    }

    public void Act(bool mayStart)
    {
        if (command is null && mayStart)
        {
            partition = simulation.Random.Next(SteeringSimulation.Partitions);
            Start((Command)simulation.Random.Next(4));
        }

        if (command is null || isWaiting)
        {
            return;
        }

        if (next.Action == SteeringAction.Resume || (next.Action == SteeringAction.Finish && !paused.Contains(partition)))
        {
            paused.RemoveWhere(IsMeant);
            simulation.Released.RemoveWhere(IsMeant);
        }

        isWaiting = true;
        simulation.Send<GroupReply.Steered>(token => new GroupRequest.Steer(token, next.Action, Partitions, next.Move), OnReply);

        bool IsMeant(int one) => command == Command.ResumeAll || one == partition;
    }

    private void Start(Command chosen)
    {
        command = chosen;
        applied = 0;
        next = (chosen switch
        {
            Command.Pause => SteeringAction.Pause,
            Command.Resume or Command.ResumeAll => SteeringAction.Resume,
            _ => SteeringAction.Describe,
        }, null);
    }

    private void OnReply(GroupReply.Steered reply)
    {
        isWaiting = false;
        if (reply.Error == CoordinatorError.InvalidRequest)
        {
            Assert.True(next.Action is SteeringAction.Pause or SteeringAction.Resume or SteeringAction.Begin, reply.Message);
            command = null;
        }
        else if (reply.Error == CoordinatorError.RebalanceInProgress)
        {
            next = (SteeringAction.Describe, null);
        }
        else if (reply.Error == CoordinatorError.None)
        {
            Continue(reply.Status!);
        }
    }

    private void Continue(SteeringStatus status)
    {
        if (next.Action is SteeringAction.Resume or SteeringAction.Finish)
        {
            command = null;
        }
        else if (next.Action != SteeringAction.Describe)
        {
            _ = next.Action == SteeringAction.Pause && paused.Add(partition);
            next = (SteeringAction.Describe, null);
        }
        else if (command == Command.Pause)
        {
            _ = status.ReleaseBlocker is null && simulation.Released.Add(partition);
            command = status.ReleaseBlocker is null ? null : command;
        }
        else
        {
            ContinueMove(status, status.Committed is [var only] ? only.Offset : null);
        }
    }

    private void ContinueMove(SteeringStatus status, long? committed)
    {
        switch (status.Steering?.Move)
        {
            case null when committed is null:
                command = null;
                break;
            case null:
                var at = new TopicPartition(SteeringSimulation.Topic, partition);
                PendingOffset offset = command == Command.Skip ? new(at, committed.Value + 1, committed) : new(at, committed.Value / 2);
                next = (SteeringAction.Begin, new() { Id = Guid.NewGuid(), Request = $"{command}", Offsets = [offset] });
                break;
            case { IsApplied: false } move when status.ReleaseBlocker is null:
                simulation.Released.Add(partition);
                next = (move.IsSkip && move.Offsets[0].Expected != committed ? SteeringAction.Finish : SteeringAction.Apply, move);
                break;
            case { IsApplied: true } move when status.IsAssigned:
                next = (SteeringAction.Finish, move);
                break;
        }
    }
}
