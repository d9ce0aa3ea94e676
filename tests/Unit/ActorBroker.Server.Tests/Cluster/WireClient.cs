using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Server.Tests.Network;

namespace ActorBroker.Server.Tests.Cluster;

/// <summary>A client that asks in any version and reads the answer by its schema.</summary>
internal sealed class WireClient : IDisposable
{
    private readonly TestClient socket;
    private int correlationId;

    private WireClient(TestClient socket) => this.socket = socket;

    public static async Task<WireClient> Connect(IPEndPoint address) => new(await TestClient.ConnectAsync(address, 0));

    public async Task<T> Call<T>(IApiRequest request, short version)
        where T : IApiResponse, new()
    {
        await socket.SendAsync(TestClient.Frame(request, version, ++correlationId));
        return await socket.ReceiveAsync<T>(version);
    }

    /// <summary>Sends a request without waiting for its answer, which <see cref="Receive"/> gets in its turn.</summary>
    public Task Send(IApiRequest request, short version) => socket.SendAsync(TestClient.Frame(request, version, ++correlationId));

    public Task<T> Receive<T>(short version)
        where T : IApiResponse, new() => socket.ReceiveAsync<T>(version);

    /// <summary>For a request of any API.</summary>
    public async Task<IApiResponse> Call(IApiRequest request, short version)
    {
        await socket.SendAsync(TestClient.Frame(request, version, ++correlationId));
        var reader = new ProtocolReader(await socket.ReceiveAsync());
        ProtocolFrames.ReadResponseHeader(ref reader, request.ApiKey, version);
        var response = ApiCatalog.CreateResponse(request.ApiKey);
        response.Read(ref reader, version);
        reader.EndMessage();
        return response;
    }

    public async Task<ProduceResponse> Produce(string topic, short version = 10, short acks = -1, Guid id = default) => await Call<ProduceResponse>(
        ProduceRequestOf(topic, acks, id), version);

    public static ProduceRequest ProduceRequestOf(string topic, short acks, Guid id = default) => new()
    {
        Acks = acks,
        TimeoutMs = 10_000,
        TopicData = [new() { Name = topic, TopicId = id, PartitionData = [new() { Records = new MemoryRecords(Batch()) }] }],
    };

    public Task<FetchResponse> Fetch(string topic, long offset, short version = 12, string rack = "", int maxWaitMs = 0, Guid id = default, int replicaId = -1, int epoch = -1) =>
        Call<FetchResponse>(
            new FetchRequest
            {
                MaxWaitMs = maxWaitMs,
                MinBytes = 1,
                MaxBytes = 1 << 20,
                RackId = rack,
                ReplicaId = version < 15 ? replicaId : -1,
                ReplicaState = new() { ReplicaId = version >= 15 ? replicaId : -1 },
                SessionEpoch = -1,
                Topics = [new() { Topic = topic, TopicId = id, Partitions = [new() { FetchOffset = offset, PartitionMaxBytes = 1 << 20, CurrentLeaderEpoch = epoch }] }],
            },
            version);

    public void Dispose() => socket.Dispose();

    public static byte[] Batch()
    {
        using var builder = new RecordBatchBuilder(null);
        builder.Append(1_700_000_000_000, "k"u8, "v"u8);
        return builder.BuildArray();
    }
}
