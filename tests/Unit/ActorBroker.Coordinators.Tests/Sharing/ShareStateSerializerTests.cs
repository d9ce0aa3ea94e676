using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using Harness.Akka;

namespace ActorBroker.Coordinators.Tests.Sharing;

public sealed class ShareStateSerializerTests : IAsyncLifetime
{
    private static readonly SharePartitionKey Key = new("ü", new TopicIdPartition(new TopicId(new Guid("11111111-2222-3333-4444-555555555555")), 3));
    private static readonly StateBatch[] Batches = [new(new Offset(3), new Offset(4), DeliveryState.Archived, 5), new(new Offset(1L << 40), new Offset(1L << 41), DeliveryState.Available, 1)];

    private readonly ActorSystem system = ActorSystem.Create("serialiser");

    public static TheoryData<object> Messages =>
    [
        new AskShareState(Key, new ShareStateRequest.Initialize(default, 4, Offset.Unknown)),
        new AskShareState(Key, new ShareStateRequest.Read(default, new LeaderEpoch(7))),
        new AskShareState(Key, new ShareStateRequest.Write(default, 4, new LeaderEpoch(7), new Offset(9), 2, Batches)),
        new AskShareState(Key, new ShareStateRequest.Delete(default)),
        new AskShareState(Key, new ShareStateRequest.Summarize(default)),
        new AskPartitionEnd(Key.Partition),
        new PartitionEnd(new Offset(1L << 40)),
        new AppendDeadLetters(new Guid("11111111-2222-3333-4444-666666666666"), Key.Partition, 9, [1, 2, 3]),
        new DeadLettersAppended(ReplicaError.NotEnoughReplicas),
        new ShareStateReply(CoordinatorError.FencedStateEpoch),
        new ShareStateReply(CoordinatorError.None, new ShareState { SnapshotEpoch = 1, StateEpoch = 2, LeaderEpoch = new LeaderEpoch(3), StartOffset = new Offset(4), DeliveryCompleteCount = 5, CreatedMs = 6, WrittenMs = 7, Batches = [.. Batches] }),
    ];

    private ShareStateSerializer Serializer => new((ExtendedActorSystem)system);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => system.Terminate();

    [Theory]
    [MemberData(nameof(Messages), DisableDiscoveryEnumeration = true)]
    public void A_message_is_the_same_after_the_wire(object message) => Assert.Equivalent(message, Read(Serializer.ToBinary(message), message), strict: true);

    [Theory]
    [MemberData(nameof(Messages), DisableDiscoveryEnumeration = true)]
    public void Bytes_that_are_cut_or_followed_by_others_are_refused(object message) => DamagedMessages.AreRefusedWhenCutOrTooLong(Serializer, message);

    [Theory]
    [MemberData(nameof(Messages), DisableDiscoveryEnumeration = true)]
    public void A_byte_that_is_damaged_gives_another_message_or_is_refused_and_nothing_worse(object message) => DamagedMessages.AreOthersOrRefused(Serializer, message);

    private object Read(byte[] bytes, object message) => Serializer.FromBinary(bytes, Serializer.Manifest(message));
}
