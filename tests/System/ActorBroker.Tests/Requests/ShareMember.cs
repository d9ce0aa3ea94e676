using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Requests;

/// <summary>A member of a share group that reads one partition, in raw requests. It has a connection of its own.</summary>
internal sealed class ShareMember(WireClient wire, string group, string topic, Guid topicId, string memberId = "member") : IDisposable
{
    private const short HeartbeatVersion = 1;
    private const short Version = 2;

    private int epoch;
    private int sessionEpoch;

    /// <summary>Heartbeats until the member is in the group.</summary>
    /// <param name="isReading">Until it has something to read, too.</param>
    public async Task Join(bool isReading = true)
    {
        await wire.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { CoordinatorKeys = [group] }, 4); // has the topic of groups made
        ShareGroupHeartbeatResponse? answer = null;
        await Eventually.Holds(
            async () => (answer = await Heartbeat()).ErrorCode == ErrorCode.None && (!isReading || answer.Assignment?.TopicPartitions.Count > 0), "the member has partitions", () => $"{answer?.ErrorCode}");
    }

    public async Task<ShareGroupHeartbeatResponse> Heartbeat(int? wrongEpoch = null)
    {
        var request = new ShareGroupHeartbeatRequest { GroupId = group, MemberId = memberId, MemberEpoch = wrongEpoch ?? epoch, SubscribedTopicNames = epoch == 0 ? [topic] : null };
        var answer = await wire.Call<ShareGroupHeartbeatResponse>(request, HeartbeatVersion);
        epoch = answer.ErrorCode == ErrorCode.None ? answer.MemberEpoch : epoch;
        return answer;
    }

    /// <summary>The offsets that the member has now and had not before, in order.</summary>
    public async Task<List<long>> Acquire(int maxWaitMs = 0)
    {
        var answer = await wire.Call<ShareFetchResponse>(
            new ShareFetchRequest
            {
                GroupId = group, MemberId = memberId, ShareSessionEpoch = sessionEpoch, MaxWaitMs = maxWaitMs, MinBytes = 1, MaxBytes = 1 << 20, MaxRecords = 1_000, BatchSize = 1_000,
                Topics = sessionEpoch > 0 ? [] : [new() { TopicId = topicId, Partitions = [new()] }],
            },
            Version);
        Assert.Equal(ErrorCode.None, answer.ErrorCode);
        sessionEpoch++;
        var partitions = answer.Responses.SelectMany(static topic => topic.Partitions).ToList();
        Assert.All(partitions, static partition => Assert.Equal(ErrorCode.None, partition.ErrorCode));
        return [.. partitions.SelectMany(static partition => partition.AcquiredRecords).SelectMany(static records => Offsets(records.FirstOffset, records.LastOffset))];
    }

    /// <summary>Says of some records what became of them.</summary>
    /// <returns>The partition's answer.</returns>
    public async Task<ErrorCode> Acknowledge(params (long First, long Last, sbyte[] Types)[] batches)
    {
        var answer = await wire.Call<ShareAcknowledgeResponse>(
            new ShareAcknowledgeRequest
            {
                GroupId = group, MemberId = memberId, ShareSessionEpoch = sessionEpoch,
                Topics = [new() { TopicId = topicId, Partitions = [new() { AcknowledgementBatches = [.. batches.Select(static batch => new ShareAcknowledgeRequest.AcknowledgementBatch { FirstOffset = batch.First, LastOffset = batch.Last, AcknowledgeTypes = [.. batch.Types] })] }] }],
            },
            Version);
        Assert.Equal(ErrorCode.None, answer.ErrorCode);
        sessionEpoch++;
        return answer.Responses[0].Partitions[0].ErrorCode;
    }

    public void Dispose() => wire.Dispose();

    private static IEnumerable<long> Offsets(long first, long last) => Enumerable.Range(0, (int)(last - first + 1)).Select(index => first + index);
}
