using System.Globalization;
using System.Net;
using System.Text;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.FaultHarness;

/// <summary>
/// An idempotent producer with several batches in flight on one connection. After a lost connection it sends all of them again, the
/// same bytes in the same order, until each is acknowledged: what the broker had appended before it was killed must not appear twice.
/// </summary>
internal class PipelinedProducer(int id, IPEndPoint address, History history, int seed)
{
    private const int InFlight = 5;
    private const int MaxRecords = 40;
    private const int Partitions = PipelinedWorkload.Partitions;

    private readonly Random random = new(seed);
    private readonly int[] nextSequence = new int[Partitions];
    private readonly Queue<Batch> pending = new();

    protected virtual string Topic => PipelinedWorkload.Topic;

    protected virtual short Acks => (short)(id % 2 == 0 ? 1 : -1);

    /// <summary>Returns the records of a batch, whose id is <c>producer/partition/first sequence number/count</c>.</summary>
    public static IEnumerable<byte[]> ValuesOf(string batch) => Enumerable
        .Range(0, int.Parse(batch.Split('/')[3], CultureInfo.InvariantCulture))
        .Select(index => Encoding.ASCII.GetBytes($"{batch} {index} {new string('x', 40 + (index * 7 % 120))}"));

    /// <summary>Returns the id of the batch that a record belongs to; null if it is not a record for this partition.</summary>
    public static string? BatchOf(byte[] value, int partition) => Encoding.ASCII.GetString(value).Split(' ')[0] is var batch
        && batch.Split('/') is [_, var target, _, var count] && target == $"{partition}"
        && int.TryParse(count, CultureInfo.InvariantCulture, out var records) && records is > 0 and < MaxRecords ? batch : null;

    /// <param name="isEnding">Returns true when the producer should only complete its pending batches.</param>
    public void Run(Func<bool> isEnding, CancellationToken stop)
    {
        (long Id, short Epoch)? producer = null;
        while (!stop.IsCancellationRequested && !(isEnding() && pending.Count == 0))
        {
            try
            {
                var leader = FindLeader();
                producer ??= BrokerCalls.NewProducer(leader);
                using var connection = new WireConnection(leader, 20_000);
                Converse(connection, producer.Value, () => isEnding() || stop.IsCancellationRequested);
            }
            catch (IOException)
            {
                // The broker was killed, and needs the CPU to start.
                stop.WaitHandle.WaitOne(5);
            }
            catch (InvalidDataException error)
            {
                history.Add(new(EntryKind.Reported, $"producer {id}: {error.Message}"));
                return;
            }
        }
    }

    protected virtual IPEndPoint FindLeader() => address;

    protected virtual int ChoosePartition() => random.Next(Partitions);

    protected virtual ProduceResponse Receive(WireConnection connection)
    {
        connection.Receive<ProduceResponse>(BrokerCalls.ProduceVersion, out var response);
        return response;
    }

    private void Converse(WireConnection connection, (long Id, short Epoch) producer, Func<bool> isEnding)
    {
        foreach (var batch in pending)
        {
            Send(batch);
        }

        while (!isEnding() || pending.Count > 0)
        {
            while (pending.Count < InFlight && !isEnding())
            {
                var batch = NewBatch(producer);
                pending.Enqueue(batch);
                Send(batch);
            }

            if (pending.Count > 0)
            {
                Settle(pending.Peek(), Receive(connection).Responses[0].PartitionResponses[0]);
                pending.Dequeue();
            }
        }

        void Send(Batch batch) =>
            connection.Send(BrokerCalls.Produce(Topic, batch.Partition, batch.Bytes, Acks), BrokerCalls.ProduceVersion);
    }

    private Batch NewBatch((long Id, short Epoch) producer)
    {
        var (partition, count) = (ChoosePartition(), random.Next(1, MaxRecords));
        var first = nextSequence[partition];
        nextSequence[partition] += count;
        var batch = history.Send((id * Partitions) + partition, $"{id}/{partition}/{first}/{count}");
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return new Batch(batch, partition, TestBatch.Build([.. ValuesOf(batch)], producer.Id, producer.Epoch, first, nowMs));
    }

    private void Settle(Batch batch, ProduceResponse.PartitionProduceResponse response)
    {
        switch (response.ErrorCode)
        {
            case ErrorCode.None:
                history.Acknowledge(batch.Id, response.BaseOffset);
                break;
            case ErrorCode.DuplicateSequenceNumber:
                history.Acknowledge(batch.Id);
                break;
            case ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownTopicOrPartition or ErrorCode.LeaderNotAvailable
                or ErrorCode.CoordinatorLoadInProgress:
                throw new IOException($"The broker is still starting: {response.ErrorCode}");
            default:
                throw new InvalidDataException($"the broker rejected batch {batch.Id}: {response.ErrorCode} {response.ErrorMessage}");
        }
    }

    private sealed record Batch(string Id, int Partition, byte[] Bytes);
}
