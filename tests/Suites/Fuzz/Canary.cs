using System.Net;
using System.Text;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Fuzz;

/// <summary>Numbered records of a well-behaved producer: each has to stand where it was acknowledged.</summary>
internal sealed class Canary(string topic)
{
    private readonly List<long> offsets = [];
    private long producerId;

    public void Begin(IPEndPoint broker) => (producerId, _) = BrokerCalls.NewProducer(broker);

    /// <exception cref="InvalidDataException">The leader refuses the record.</exception>
    public void Append(WireConnection leader)
    {
        var number = offsets.Count;
        var batch = TestBatch.Build([Encoding.ASCII.GetBytes(Value(number))], producerId, 0, number, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var answer = leader.Call<ProduceResponse>(BrokerCalls.Produce(topic, 0, batch, acks: -1), BrokerCalls.ProduceVersion).Responses[0].PartitionResponses[0];

        // An earlier try may have been written whose answer was lost.
        if (answer.ErrorCode is not (ErrorCode.None or ErrorCode.DuplicateSequenceNumber))
        {
            throw new InvalidDataException($"appending number {number} to {topic}: {answer.ErrorCode} {answer.ErrorMessage}");
        }

        offsets.Add(answer.BaseOffset);
    }

    /// <summary>Reads all of them.</summary>
    /// <exception cref="IOException">The leader does not answer.</exception>
    public bool Verify(WireConnection leader, out string verdict)
    {
        var log = BrokerCalls.ReadToEnd(leader, topic, 0, 0).ToDictionary(static record => record.Offset, static record => Encoding.ASCII.GetString(record.Value));
        var lost = offsets.Where((offset, number) => log.GetValueOrDefault(offset) != Value(number)).Count();
        verdict = $"{offsets.Count} acknowledged, {log.Count} in the log, {lost} not where they were acknowledged";
        return lost == 0 && offsets.Count > 0;
    }

    private static string Value(int number) => $"canary {number}";
}
