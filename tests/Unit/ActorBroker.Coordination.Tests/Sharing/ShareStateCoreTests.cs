using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Sharing;

public class ShareStateCoreTests
{
    private static readonly SharePartitionKey Key = new("group:1", new TopicIdPartition(new TopicId(new Guid("11111111-2222-3333-4444-555555555555")), 3));
    private readonly List<ShareStateRecord> log = [];
    private readonly ShareStateKind kind;
    private ShareStateCore core;
    private bool exists = true;
    private int stateEpoch = 1;
    private long nowMs = 1_000;
    private long lastToken;

    public ShareStateCoreTests()
    {
        kind = new ShareStateKind(new ShareStateSettings(_ => exists) { UpdatesPerSnapshot = 2 });
        core = kind.Create(Key.ToString());
    }

    [Fact]
    public void A_key_is_read_as_it_is_written()
    {
        Assert.True(SharePartitionKey.TryParse(Key.ToString(), out var read));
        Assert.Equal(Key, read);
        Assert.All(["", "g", "g:t:0", $"{Key}x", ":" + Key.Partition.TopicId + ":0", $"g:{Key.Partition.TopicId}:-1"], text => Assert.False(SharePartitionKey.TryParse(text, out _)));
    }

    [Fact]
    public void A_new_leader_reads_what_the_one_before_has_written()
    {
        Assert.Equal(CoordinatorError.None, Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Unknown)).Error);
        Assert.Equal(Offset.Unknown, Read(5).State!.StartOffset);
        Assert.Equal(CoordinatorError.None, Write(5, 0, Batch(0, 4, DeliveryState.Acknowledged, 1), Batch(8, 9, DeliveryState.Available, 2)).Error);
        Assert.Equal(CoordinatorError.None, Write(5, 5, Batch(9, 9, DeliveryState.Archived, 3)).Error);
        Reload();
        var state = Read(6).State!;
        Assert.Equal((new Offset(5), new LeaderEpoch(6), 1), (state.StartOffset, state.LeaderEpoch, state.StateEpoch));
        Assert.Equal<StateBatch>([Batch(8, 8, DeliveryState.Available, 2), Batch(9, 9, DeliveryState.Archived, 3)], state.Batches);
        Assert.Equal(CoordinatorError.FencedLeaderEpoch, Write(5, 5).Error);
        Assert.Equal(CoordinatorError.FencedLeaderEpoch, Read(5).Error);
    }

    [Fact]
    public void After_some_updates_everything_is_stored_again()
    {
        Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Zero));
        for (var i = 0; i < 4; i++)
        {
            Write(0, i, Batch(i + 10, i + 10, DeliveryState.Acknowledged, 1));
        }

        Assert.Equal(["Snapshot", "Update", "Update", "Snapshot", "Update"], log.Select(static record => record.GetType().Name));
        var snapshot = ((ShareStateRecord.Snapshot)log[3]).State!;
        Assert.Equal((1, new Offset(2)), (snapshot.SnapshotEpoch, snapshot.StartOffset));
        Assert.Equal<StateBatch>([Batch(10, 12, DeliveryState.Acknowledged, 1)], snapshot.Batches);
    }

    [Fact]
    public void A_group_that_begins_anew_fences_what_was_before()
    {
        stateEpoch = 3;
        Ask(token => new ShareStateRequest.Initialize(token, 3, Offset.Zero));
        Write(0, 0, Batch(0, 4, DeliveryState.Acknowledged, 1));
        Ask(token => new ShareStateRequest.Initialize(token, 4, new Offset(7)));
        Assert.Equal(CoordinatorError.FencedStateEpoch, Write(0, 0).Error);
        Assert.Equal(CoordinatorError.FencedStateEpoch, Ask(token => new ShareStateRequest.Initialize(token, 3, Offset.Zero)).Error);
        var state = Ask(token => new ShareStateRequest.Summarize(token)).State!;
        Assert.Equal((4, new Offset(7)), (state.StateEpoch, state.StartOffset));
        Assert.Empty(state.Batches);
    }

    [Fact]
    public void Who_begins_a_state_again_in_the_same_epoch_leaves_it_as_it_is()
    {
        Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Unknown));
        Write(0, 3, Batch(4, 4, DeliveryState.Acknowledged, 1));
        var written = log.Count;
        Assert.Equal(CoordinatorError.None, Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Unknown)).Error);
        Assert.Equal(written, log.Count);
        Assert.Equal(new Offset(3), Read(0).State!.StartOffset);
    }

    [Fact]
    public void A_write_that_comes_late_does_not_take_the_start_back()
    {
        Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Zero));
        Write(0, 0, Batch(0, 4, DeliveryState.Acknowledged, 1));
        Write(0, 5, Batch(5, 9, DeliveryState.Acknowledged, 1));
        Assert.Equal(CoordinatorError.None, Write(0, 0, Batch(0, 4, DeliveryState.Acknowledged, 1)).Error);
        var state = Read(0).State!;
        Assert.Equal(new Offset(5), state.StartOffset);
        Assert.Equal<StateBatch>([Batch(5, 9, DeliveryState.Acknowledged, 1)], state.Batches);
    }

    [Fact]
    public void What_was_never_begun_cannot_be_written_and_what_is_deleted_is_gone()
    {
        Assert.Equal(CoordinatorError.InvalidRequest, kind.ReplyWhenAbsent(new ShareStateRequest.Read(default, default))!.Error);
        Assert.Equal(CoordinatorError.None, kind.ReplyWhenAbsent(new ShareStateRequest.Delete(default))!.Error);
        Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Zero));
        Assert.Equal(CoordinatorError.None, Ask(token => new ShareStateRequest.Delete(token)).Error);
        Assert.True(core.IsUnused);
    }

    [Fact]
    public void Requests_wait_for_the_write_before_them()
    {
        var effects = core.Step(new ShareStateRequest.Initialize(new RequestToken(1), 1, Offset.Zero), nowMs);
        var write = Assert.IsType<CoordinatorEffect<ShareStateRecord, ShareStateReply>.Write>(Assert.Single(effects));
        Assert.Empty(core.Step(new ShareStateRequest.Read(new RequestToken(2), new LeaderEpoch(0)), nowMs));
        var replies = core.Step(new CoordinatorEvent.WriteCompleted(write.WriteId, WriteOutcome.Written), nowMs).OfType<CoordinatorEffect<ShareStateRecord, ShareStateReply>.Reply>();
        Assert.Equal([1, 2], replies.Select(static reply => reply.Token.Value).Order());
    }

    [Fact]
    public void The_state_of_a_topic_that_is_gone_goes_too()
    {
        Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Zero));
        exists = false;
        nowMs += 60_000;
        Complete(core.Step(new CoordinatorEvent.Sweep(), nowMs));
        Assert.Null(Assert.IsType<ShareStateRecord.Snapshot>(log[^1]).State);
    }

    [Fact]
    public void Newer_batches_hold_where_they_overlap_unless_they_tell_of_an_earlier_delivery()
    {
        Ask(token => new ShareStateRequest.Initialize(token, 1, Offset.Zero));
        Write(0, 0, Batch(0, 9, DeliveryState.Available, 2));
        Write(0, 1, Batch(8, 12, DeliveryState.Acknowledged, 1), Batch(3, 4, DeliveryState.Archived, 2));
        Assert.Equal<StateBatch>(
            [Batch(1, 2, DeliveryState.Available, 2), Batch(3, 4, DeliveryState.Archived, 2), Batch(5, 9, DeliveryState.Available, 2), Batch(10, 12, DeliveryState.Acknowledged, 1)],
            Ask(token => new ShareStateRequest.Summarize(token)).State!.Batches);
    }

    private static StateBatch Batch(long first, long last, DeliveryState state, short count) => new(new Offset(first), new Offset(last), state, count);

    private ShareStateReply Read(int epoch) => Ask(token => new ShareStateRequest.Read(token, new LeaderEpoch(epoch)));

    private ShareStateReply Write(int epoch, long start, params StateBatch[] batches) =>
        Ask(token => new ShareStateRequest.Write(token, stateEpoch, new LeaderEpoch(epoch), new Offset(start), 0, batches));

    private ShareStateReply Ask(Func<RequestToken, ShareStateRequest> request)
    {
        var token = new RequestToken(++lastToken);
        return Complete(core.Step(request(token), nowMs)).Single(reply => reply.Token == token).Result;
    }

    private List<CoordinatorEffect<ShareStateRecord, ShareStateReply>.Reply> Complete(IReadOnlyList<CoordinatorEffect<ShareStateRecord, ShareStateReply>> effects)
    {
        var replies = new List<CoordinatorEffect<ShareStateRecord, ShareStateReply>.Reply>();
        foreach (var effect in effects)
        {
            if (effect is CoordinatorEffect<ShareStateRecord, ShareStateReply>.Write write)
            {
                log.AddRange(write.Records);
                replies.AddRange(Complete(core.Step(new CoordinatorEvent.WriteCompleted(write.WriteId, WriteOutcome.Written), nowMs)));
            }
            else if (effect is CoordinatorEffect<ShareStateRecord, ShareStateReply>.Reply reply)
            {
                replies.Add(reply);
            }
        }

        return replies;
    }

    private void Reload()
    {
        core = kind.Create(Key.ToString());
        log.ForEach(core.Apply);
    }
}
