using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Engine;
using ActorBroker.InternalTopics;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Coordinators.Tests.Sharing;

/// <summary>Records of share partitions' states are deleted when all of them have a later snapshot.</summary>
public sealed class PruningTests : IAsyncLifetime
{
    private readonly MemoryCoordinatorLog log = new();
    private readonly ActorSystem system = ActorSystem.Create("shares");
    private IActorRef coordinator = null!;

    public Task InitializeAsync()
    {
        var setup = new CoordinatorSetup<ShareStateRecord, ShareStateReply>("__share_group_state", new ShareStateKind(new ShareStateSettings(static _ => true) { UpdatesPerSnapshot = 2 }), ShareStateRecordCodec.Instance)
        {
            PruneInterval = TimeSpan.FromMilliseconds(20),
        };
        coordinator = system.ActorOf(ActorProps.Of(() => new CoordinatorActor<ShareStateRecord, ShareStateReply>(
            0, () => LeaderEpoch.Unknown, epoch => epoch == log.LeaderEpoch ? log : null, setup, new CoordinatorDirectory(), TimeProvider.System)));
        return LeadAsync(1);
    }

    public Task DisposeAsync() => system.Terminate();

    [Fact]
    public async Task What_every_state_has_again_in_a_later_snapshot_is_deleted()
    {
        await AskAsync("a", token => new ShareStateRequest.Initialize(token, 1, Offset.Zero)); // 0
        await AskAsync("b", token => new ShareStateRequest.Initialize(token, 1, Offset.Zero)); // 1
        for (var i = 1; i <= 5; i++)
        {
            await WriteAsync("a", i); // 2 to 6, the third with everything
        }

        await Eventually.Holds(() => log.LogStartOffset == new Offset(1));
        for (var i = 1; i <= 3; i++)
        {
            await WriteAsync("b", i); // 7 to 9
        }

        await Eventually.Holds(() => log.LogStartOffset == new Offset(4));
        await LeadAsync(2);
        Assert.Equal(new Offset(5), (await AskAsync("a", token => new ShareStateRequest.Summarize(token))).State!.StartOffset);
        Assert.Equal(new Offset(3), (await AskAsync("b", token => new ShareStateRequest.Summarize(token))).State!.StartOffset);
    }

    private async Task LeadAsync(int epoch)
    {
        log.LeaderEpoch = new LeaderEpoch(epoch);
        coordinator.Tell(new LeadPartition(log.LeaderEpoch), ActorRefs.NoSender);
        await Eventually.Holds(async () => (await AskAsync("x", token => new ShareStateRequest.Summarize(token))).Error == CoordinatorError.None);
    }

    private Task WriteAsync(string group, int start) =>
        AskAsync(group, token => new ShareStateRequest.Write(token, 1, new LeaderEpoch(0), new Offset(start), 0, []));

    private Task<ShareStateReply> AskAsync(string group, Func<RequestToken, ShareStateRequest> request)
    {
        var answer = new TaskCompletionSource<ShareStateReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var key = new SharePartitionKey(group, new TopicIdPartition(new TopicId(new Guid("11111111-2222-3333-4444-555555555555")), 0));
        coordinator.Tell(new CoordinatorCall<ShareStateReply>(key.ToString(), request(CoordinatorCall.NextToken()), answer.SetResult), ActorRefs.NoSender);
        return answer.Task;
    }
}
