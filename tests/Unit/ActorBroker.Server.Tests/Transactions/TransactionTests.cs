using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Transactions;

/// <summary>Tests with a producer whose transactions the test coordinates itself.</summary>
public abstract class TransactionTests : ClusterNodeTests
{
    protected const string Topic = "t";
    protected const long Producer = 7;

    private protected ScriptedTransactions Coordinator => Node.Transactions;

    private protected Partition Partition => Node.Partitions.Find(Topic, 0)!;

    public override async Task InitializeAsync()
    {
        await Node.CreateTopic(Topic, ClusterNode.Self);
        await base.InitializeAsync();
    }

    internal static byte[] Batch(int sequence, string value = "v", short epoch = 0, long producer = Producer, bool transactional = true, long timestamp = 1000)
    {
        using var builder = new RecordBatchBuilder(new BatchProperties { ProducerId = producer, ProducerEpoch = epoch, BaseSequence = sequence, IsTransactional = transactional });
        builder.Append(timestamp, default, System.Text.Encoding.UTF8.GetBytes(value));
        return builder.BuildArray();
    }

    internal static ProduceRequest Request(string? id, params (string Topic, byte[] Batch)[] batches) => new()
    {
        TransactionalId = id,
        Acks = -1,
        TimeoutMs = 10_000,
        TopicData = [.. batches.Select(batch => new ProduceRequest.TopicProduceData { Name = batch.Topic, PartitionData = [new() { Records = new MemoryRecords(batch.Batch) }] })],
    };

    private protected async Task<ErrorCode> Produce(byte[] batch, short version = 12, string? id = "x") =>
        (await Client.Call<ProduceResponse>(Request(id, (Topic, batch)), version)).Responses[0].PartitionResponses[0].ErrorCode;

    /// <summary>Ends a transaction in a partition, as a coordinator does.</summary>
    internal static Task<ReplicaError> End(Partition partition, bool commit, short epoch, short version = 2, long producer = Producer)
    {
        var marker = new MarkerAppend(new TransactionMarker(commit, 0).ToBatch(producer, epoch, 2000), version);
        partition.Append(marker);
        return marker.Done;
    }

    private protected Task<FetchResponse> Fetch(long offset, bool committed, int minBytes = 1, int maxWaitMs = 0, int maxBytes = 1 << 20) => Client.Call<FetchResponse>(
        new FetchRequest
        {
            MaxWaitMs = maxWaitMs,
            MinBytes = minBytes,
            MaxBytes = 1 << 20,
            IsolationLevel = committed ? (sbyte)1 : (sbyte)0,
            SessionEpoch = -1,
            Topics = [new() { Topic = Topic, Partitions = [new() { FetchOffset = offset, PartitionMaxBytes = maxBytes }] }],
        },
        12);

    private sealed class MarkerAppend : Append
    {
        private readonly TaskCompletionSource<ReplicaError> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public MarkerAppend(byte[] batch, short version)
        {
            Batches = batch;
            Acks = RequiredAcks.All;
            FromClient = false;
            TransactionVersion = version;
        }

        public Task<ReplicaError> Done => done.Task;

        public override void Complete(in AppendOutcome outcome) => done.SetResult(outcome.Error);
    }
}
