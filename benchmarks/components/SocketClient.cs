using System.Net;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Benchmarks;

/// <summary>No client at all: a thread that writes each request to a socket and waits for the answer. What is left is the time of the node and of the system.</summary>
internal sealed class SocketClient(string servers, string topic) : IClientUnderTest
{
    private const short Version = 9;

    private readonly WireConnection connection = new(IPEndPoint.Parse(servers));

    public void Begin(int? lingerMs)
    {
    }

    public Task ProduceAsync(byte[] value)
    {
        var batch = TestBatch.Build([value], -1, -1, -1, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 10_000, TopicData = [new() { Name = topic, PartitionData = [new() { Records = new MemoryRecords(batch) }] }] };
        var answer = connection.Call<ProduceResponse>(request, Version).Responses[0].PartitionResponses[0];
        return answer.ErrorCode == ErrorCode.None ? Task.CompletedTask : throw new InvalidOperationException($"{answer.ErrorCode}");
    }

    public Task ProduceAllAsync(byte[] value, int count) => throw new NotSupportedException();

    public Task ConsumeAllAsync(int count) => throw new NotSupportedException();

    public void Dispose() => connection.Dispose();
}
