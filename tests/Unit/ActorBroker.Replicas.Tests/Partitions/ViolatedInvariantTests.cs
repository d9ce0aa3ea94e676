using System.Reflection;
using ActorBroker.Engine;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Replicas.Tests.Partitions;

public sealed class ViolatedInvariantTests
{
    [Fact]
    public async Task A_replica_writes_nothing_logs_the_violation_and_reopens_only_its_own_log()
    {
        await using var node = await TestNode.Start();
        var (broken, other) = (await node.CreateTopic("broken"), await node.CreateTopic("other"));
        await TestAppend.Send(broken, "kept");
        var (brokenLog, otherLog) = (broken.Standing.Log!, other.Standing.Log);
        using var errors = Inbox.Create(node.Actors);
        node.Actors.EventStream.Subscribe(errors.Receiver, typeof(Error));

        // No input violates an invariant, so the test changes the writer's memory as a bug would.
        var staged = FieldOfType(FieldOfType(brokenLog, "LeaderAppender"), "StagedBatches");
        staged.GetType().GetProperty("Size")!.SetValue(staged, 1);
        var outcome = await TestAppend.Send(broken, "rejected").WaitAsync(Eventually.Deadline);

        Assert.Equal(ReplicaError.NotLeader, outcome.Error);
        errors.ReceiveWhere(static line => line is Error { Message: ActorLine { EventId.Id: 5009 } }, Eventually.Deadline);
        await Eventually.Holds(() => broken.IsServing);
        Assert.Equal(ReplicaError.None, (await TestAppend.Send(broken, "next")).Error);
        Assert.Equal(["kept", "next"], TestAppend.ReadAll(broken));
        Assert.NotSame(brokenLog, broken.Standing.Log);
        Assert.Same(otherLog, other.Standing.Log);
    }

    private static object FieldOfType(object owner, string typeName) => owner.GetType()
        .GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Single(field => field.FieldType.Name == typeName).GetValue(owner)!;
}
