using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Tests.Requests;

namespace ActorBroker.Tests.Transactions;

/// <summary>A producer with a transactional id, in raw requests to the node that coordinates it. What says that it will pass is tried again, as clients do.</summary>
internal sealed class TransactionalClient : IDisposable
{
    private const short EndVersion = 5;
    private static readonly HashSet<ErrorCode> Passing =
        [ErrorCode.ConcurrentTransactions, ErrorCode.CoordinatorLoadInProgress, ErrorCode.CoordinatorNotAvailable, ErrorCode.NotCoordinator];

    private readonly string bootstrap;
    private WireClient coordinator;

    private TransactionalClient(string id, string bootstrap, WireClient coordinator)
    {
        Id = id;
        this.bootstrap = bootstrap;
        this.coordinator = coordinator;
    }

    public string Id { get; }

    public long ProducerId { get; private set; } = -1;

    public short Epoch { get; private set; } = -1;

    public WireClient Coordinator => coordinator;

    /// <param name="bootstrap">Any node.</param>
    public static async Task<TransactionalClient> Connect(string id, string bootstrap) => new(id, bootstrap, await FindCoordinator(id, bootstrap));

    /// <summary>The address of the node that coordinates a transactional id.</summary>
    public static async Task<string> CoordinatorOf(string id, string bootstrap)
    {
        using var any = await WireClient.Connect(bootstrap);
        FindCoordinatorResponse.Coordinator? found = null;
        await Eventually.Holds(async () =>
        {
            found = (await any.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = [id] }, 6)).Coordinators[0];
            return found.ErrorCode == ErrorCode.None;
        }, "the transactional id has a coordinator", () => $"{found?.ErrorCode}: {found?.ErrorMessage}");
        return $"{found!.Host}:{found.Port}";
    }

    /// <summary>Finds the coordinator again, as after it has moved.</summary>
    public async Task Reconnect(string? address = null)
    {
        coordinator.Dispose();
        coordinator = await FindCoordinator(Id, address ?? bootstrap);
    }

    public async Task Init(int timeoutMs = 60_000)
    {
        var answer = await Insist<InitProducerIdResponse>(new InitProducerIdRequest { TransactionalId = Id, TransactionTimeoutMs = timeoutMs }, 5, response => response.ErrorCode);
        Assert.Equal(ErrorCode.None, answer.ErrorCode);
        (ProducerId, Epoch) = (answer.ProducerId, answer.ProducerEpoch);
    }

    /// <summary>As leaders of partitions add them for producers of today.</summary>
    public async Task<ErrorCode> Add(string topic, params int[] partitions)
    {
        var request = new AddPartitionsToTxnRequest
        {
            Transactions = [new() { TransactionalId = Id, ProducerId = ProducerId, ProducerEpoch = Epoch, Topics = [new() { Name = topic, Partitions = [.. partitions] }] }],
        };
        static ErrorCode ErrorOf(AddPartitionsToTxnResponse response) => response.ResultsByTransaction[0].TopicResults[0].ResultsByPartition[0].PartitionErrorCode;
        return ErrorOf(await Insist<AddPartitionsToTxnResponse>(request, 5, ErrorOf));
    }

    /// <summary>Commits an offset of a group as part of the transaction.</summary>
    public async Task<ErrorCode> Commit(string group, string topic, long offset)
    {
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = Id,
            GroupId = group,
            ProducerId = ProducerId,
            ProducerEpoch = Epoch,
            Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = 0, CommittedOffset = offset }] }],
        };
        await coordinator.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = group }, 2);
        static ErrorCode ErrorOf(TxnOffsetCommitResponse response) => response.Topics[0].Partitions[0].ErrorCode;
        return ErrorOf(await Insist<TxnOffsetCommitResponse>(request, 5, ErrorOf));
    }

    /// <summary>Ends the transaction, and goes on with the producer id and epoch that the answer gives.</summary>
    public async Task<ErrorCode> End(bool isCommit)
    {
        var request = new EndTxnRequest { TransactionalId = Id, ProducerId = ProducerId, ProducerEpoch = Epoch, Committed = isCommit };
        var answer = await Insist<EndTxnResponse>(request, EndVersion, response => response.ErrorCode);
        if (answer.ErrorCode == ErrorCode.None)
        {
            (ProducerId, Epoch) = (answer.ProducerId, answer.ProducerEpoch);
        }

        return answer.ErrorCode;
    }

    public async Task<DescribeTransactionsResponse.TransactionStateData> Describe()
    {
        DescribeTransactionsResponse.TransactionStateData described = null!;
        await Eventually.Holds(async () =>
        {
            described = (await coordinator.Call<DescribeTransactionsResponse>(new DescribeTransactionsRequest { TransactionalIds = [Id] }, 0)).TransactionStates[0];
            return !Passing.Contains(described.ErrorCode);
        });
        return described;
    }

    public Task HasState(string state) => Eventually.Holds(async () => (await Describe()).TransactionState == state, $"the transaction is in state {state}");

    /// <summary>The markers in a partition, oldest first.</summary>
    public static async Task<List<MarkerBatch>> Markers(string address, string topic, int partition = 0)
    {
        using var client = await WireClient.Connect(address);
        var request = WireClient.FetchRequest(topic, 0);
        request.Topics[0].Partitions[0].Partition = partition;
        var data = (await client.Call<FetchResponse>(request, 11)).Responses[0].Partitions[0];
        Assert.Equal(ErrorCode.None, data.ErrorCode);
        var markers = new List<MarkerBatch>();
        foreach (var entry in new BatchEntries(data.Records?.ToArray()))
        {
            if (entry.TryGetBatch(out var batch, out _) && TransactionMarker.TryRead(batch, out var marker))
            {
                markers.Add(marker);
            }
        }

        return markers;
    }

    public void Dispose() => coordinator.Dispose();

    private static async Task<WireClient> FindCoordinator(string id, string bootstrap) => await WireClient.Connect(await CoordinatorOf(id, bootstrap));

    private async Task<T> Insist<T>(IApiRequest request, short version, Func<T, ErrorCode> errorOf)
        where T : class, IApiResponse, new()
    {
        T answer = null!;
        await Eventually.Holds(async () => !Passing.Contains(errorOf(answer = await coordinator.Call<T>(request, version))), typeof(T).Name, () => $"{errorOf(answer)}");
        return answer;
    }
}
