using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Sharing;

/// <summary>A member of a share group that reads one partition, request by request.</summary>
internal sealed class ShareClient(WireClient wire, TopicId topic, string member = "member", string group = "shares") : IDisposable
{
    public int Epoch { get; set; }

    public static async Task<ShareClient> Connect(ClusterNode node, TopicId topic, string member = "member") => new(await node.Connect(), topic, member);

    /// <summary>Some records in one batch.</summary>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    public static byte[] Batch(int count, long timestamp = 1_700_000_000_000)
    {
        using var builder = new RecordBatchBuilder(null);
        for (var i = 0; i < count; i++)
        {
            builder.Append(timestamp, "k"u8, "v"u8);
        }

        return builder.BuildArray();
    }

    public async Task<ShareFetchResponse> Fetch(
        int maxRecords = 100, int batchSize = 100, bool isExact = false, int maxWaitMs = 0, bool isRenewing = false, int minBytes = 1, params (long First, long Last, sbyte[] Types)[] acknowledgements)
    {
        var request = new ShareFetchRequest
        {
            GroupId = group,
            MemberId = member,
            ShareSessionEpoch = Epoch,
            MaxWaitMs = isRenewing ? 0 : maxWaitMs,
            MinBytes = isRenewing ? 0 : minBytes,
            MaxBytes = isRenewing ? 0 : 1 << 20,
            MaxRecords = isRenewing ? 0 : maxRecords,
            BatchSize = batchSize,
            ShareAcquireMode = (sbyte)(isExact ? 1 : 0),
            IsRenewAck = isRenewing,
        };
        if (Epoch == 0 || acknowledgements.Length > 0)
        {
            request.Topics = [new() { TopicId = topic.Value, Partitions = [new() { AcknowledgementBatches = [.. acknowledgements.Select(static batch => new ShareFetchRequest.AcknowledgementBatch { FirstOffset = batch.First, LastOffset = batch.Last, AcknowledgeTypes = [.. batch.Types] })] }] }];
        }

        var response = await wire.Call<ShareFetchResponse>(request, 2);
        Epoch += response.ErrorCode == ErrorCode.None ? 1 : 0;
        return response;
    }

    /// <summary>What is acquired, as first offset, last offset and delivery count.</summary>
    public async Task<(long First, long Last, short Count)[]> Acquire(int maxRecords = 100, int batchSize = 100, bool isExact = false, int maxWaitMs = 0)
    {
        var response = await Fetch(maxRecords, batchSize, isExact, maxWaitMs);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        var partitions = response.Responses.SelectMany(static topic => topic.Partitions).ToList();
        Assert.All(partitions, static partition => Assert.Equal(ErrorCode.None, partition.ErrorCode));
        return [.. partitions.SelectMany(static partition => partition.AcquiredRecords).Select(static records => (records.FirstOffset, records.LastOffset, records.DeliveryCount))];
    }

    public async Task<ErrorCode> Acknowledge(long first, long last, params sbyte[] types)
    {
        var response = await SendAcknowledge(first, last, isRenewing: false, types);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response.Responses[0].Partitions[0].ErrorCode;
    }

    public async Task<ShareAcknowledgeResponse> SendAcknowledge(long first, long last, bool isRenewing, params sbyte[] types)
    {
        var response = await wire.Call<ShareAcknowledgeResponse>(
            new ShareAcknowledgeRequest
            {
                GroupId = group,
                MemberId = member,
                ShareSessionEpoch = Epoch,
                IsRenewAck = isRenewing,
                Topics = [new() { TopicId = topic.Value, Partitions = [new() { AcknowledgementBatches = [new() { FirstOffset = first, LastOffset = last, AcknowledgeTypes = [.. types] }] }] }],
            },
            2);
        Epoch += response.ErrorCode == ErrorCode.None ? 1 : 0;
        return response;
    }

    public async Task Close()
    {
        Epoch = -1;
        Assert.Equal(ErrorCode.None, (await Fetch()).ErrorCode);
        Epoch = 0;
    }

    public void Dispose() => wire.Dispose();
}
