using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>A partition that a member reads from one node.</summary>
internal readonly record struct ShareTarget(TopicPartition Partition, TopicIdPartition Id);

/// <summary>
/// A share session (KIP-932): what a member reads from one node, over one connection, with one request after the other. What the member says of its records goes with them. When the session is over, the node gives the
/// member's records to others.
/// </summary>
internal sealed class NodeSession(ClusterClient cluster, ShareConsumerOptions options, HeldRecords held, int nodeId)
{
    private const int InitialEpoch = 0;
    private const int FinalEpoch = -1;

    private readonly HashSet<TopicIdPartition> known = [];
    private volatile BrokerConnection? connection;
    private volatile bool isBusy;
    private int epoch = InitialEpoch;

    public int NodeId => nodeId;

    /// <summary>The request that is under way; one at a time.</summary>
    public Task Exchange { get; set; } = Task.CompletedTask;

    /// <summary>
    /// Gets or sets whether a request is in flight. It is cleared before the fetch loop is woken, whereas
    /// <see cref="Exchange"/> completes afterwards.
    /// </summary>
    public bool IsBusy
    {
        get => isBusy;
        set => isBusy = value;
    }

    /// <summary>After an error: when to ask again, in milliseconds since the machine started.</summary>
    public long NotBefore { get; private set; }

    /// <summary>Whether the node still knows what the member has.</summary>
    public bool IsConnected => connection is { IsUsable: true };

    /// <summary>Sends one request: a fetch when records are wanted, else what is to be said.</summary>
    /// <param name="wanted">What the member reads from this node now.</param>
    /// <returns>Whether the metadata may be old.</returns>
    /// <exception cref="KafkaException">The session is over.</exception>
    public async Task<bool> ExchangeAsync(string memberId, IReadOnlyList<ShareTarget> wanted, bool wantsRecords, CancellationToken stopping)
    {
        try
        {
            await ConnectAsync(stopping).ConfigureAwait(false);
            var statements = held.TakeUnsaid(this);
            var errors = await (wantsRecords && wanted.Count > 0 && MayGoWithFetch(statements, wanted)
                ? FetchAsync(memberId, wanted, statements, stopping)
                : SayAsync(memberId, statements, epoch, stopping)).ConfigureAwait(false);
            if (errors.Count > 0)
            {
                NotBefore = Environment.TickCount64 + options.RetryBackoffMs;
            }

            return errors.Exists(static error => error.IsRetriable() || error == ErrorCode.FencedStateEpoch);
        }
        catch (Exception problem)
        {
            NotBefore = Environment.TickCount64 + options.RetryBackoffMs;
            End((problem as KafkaException)?.Error ?? ErrorCode.NetworkException);
            throw;
        }
    }

    /// <summary>Says what is left to say, and gives back all that the member still has of this node.</summary>
    public async Task CloseAsync(string memberId, CancellationToken cancellation)
    {
        var error = ErrorCode.NetworkException;
        try
        {
            while (IsConnected && epoch != InitialEpoch)
            {
                var statements = held.TakeUnsaid(this);
                var isLast = !held.HasUnsaid(this);
                await SayAsync(memberId, statements, isLast ? FinalEpoch : epoch, cancellation).ConfigureAwait(false);
                if (isLast)
                {
                    break;
                }
            }
        }
        catch (Exception problem) when (problem is KafkaException or OperationCanceledException)
        {
            error = (problem as KafkaException)?.Error ?? error; // the node notices that the connection has ended
        }

        End(error);
    }

    /// <summary>Closes the connection, which fails the request in flight and releases the member's records.</summary>
    public void Disconnect() => connection?.Dispose();

    private static bool MayGoWithFetch(List<Statement> statements, IReadOnlyList<ShareTarget> wanted) =>
        statements.TrueForAll(statement => statement.Type != AcknowledgeType.Renew && wanted.Any(target => target.Id == statement.Partition));

    /// <summary>A session belongs to its connection.</summary>
    private async Task ConnectAsync(CancellationToken stopping)
    {
        var current = await cluster.ConnectAsync(nodeId, ConnectionPurpose.Fetch, stopping).ConfigureAwait(false);
        if (!ReferenceEquals(current, connection))
        {
            End(ErrorCode.NetworkException);
            connection = current;
        }
    }

    private void End(ErrorCode error)
    {
        epoch = InitialEpoch;
        known.Clear();
        connection = null;
        held.Lose(this, error);
    }

    private async Task<List<ErrorCode>> FetchAsync(string memberId, IReadOnlyList<ShareTarget> wanted, List<Statement> statements, CancellationToken stopping)
    {
        var sentAt = Environment.TickCount64;
        var ids = wanted.Select(static target => target.Id).ToHashSet();
        var request = new ShareFetchRequest
        {
            GroupId = options.GroupId,
            MemberId = memberId,
            ShareSessionEpoch = epoch,
            MaxWaitMs = options.FetchMaxWaitMs,
            MinBytes = options.FetchMinBytes,
            MaxBytes = options.FetchMaxBytes,
            MaxRecords = options.MaxPollRecords,
            BatchSize = options.MaxPollRecords,
            ShareAcquireMode = (sbyte)options.AcquireMode,
            Topics = TopicsOf([.. ids.Except(known)], statements),
            ForgottenTopicsData = [.. known.Except(ids).GroupBy(static partition => partition.TopicId)
                .Select(static topic => new ShareFetchRequest.ForgottenTopic { TopicId = topic.Key.Value, Partitions = [.. topic.Select(static partition => partition.Partition)] })],
        };
        var response = await AskAsync(
            statements, connection => connection.SendAsync<ShareFetchResponse>(request, connection.Versions.Choose(ApiKey.ShareFetch), stopping, options.FetchMaxWaitMs)).ConfigureAwait(false);
        MoveOn(response.AcquisitionLockTimeoutMs);
        known.Clear();
        known.UnionWith(ids);
        List<ErrorCode> errors = [];
        foreach (var (partition, data) in response.Responses.SelectMany(static topic => topic.Partitions.Select(data => (new TopicIdPartition(new TopicId(topic.TopicId), data.PartitionIndex), data))))
        {
            Answer(statements, statement => statement.Partition == partition, data.AcknowledgeErrorCode);
            if (data.ErrorCode != ErrorCode.None)
            {
                errors.Add(data.ErrorCode);
                Report(wanted.FirstOrDefault(target => target.Id == partition).Partition, data);
            }
            else if (data.AcquiredRecords.Count > 0)
            {
                Take(wanted.First(target => target.Id == partition), data, sentAt + held.LockMs);
            }
        }

        if (!response.Responses.Exists(static topic => topic.Partitions.Exists(static data => data.AcquiredRecords.Count > 0)))
        {
            cluster.OnLeaderIdle();
        }

        Answer(statements, static _ => true, ErrorCode.UnknownServerError); // the node forgot them
        return errors;
    }

    private void Report(TopicPartition partition, ShareFetchResponse.PartitionData data)
    {
        if (FetchErrors.IsReported(data.ErrorCode))
        {
            var reason = data.ErrorMessage ?? data.ErrorCode.Message();
            held.Fail(new KafkaException(data.ErrorCode, $"Share group {options.GroupId} failed to fetch {partition}: {reason}"));
        }
        else
        {
            FetchErrors.LogRetry(options, partition, data.ErrorCode);
        }
    }

    /// <summary>What the node does not know yet, and what there is to say.</summary>
    private static List<ShareFetchRequest.FetchTopic> TopicsOf(List<TopicIdPartition> added, List<Statement> statements) =>
    [
        .. added.Union(statements.Select(static statement => statement.Partition)).GroupBy(static partition => partition.TopicId).Select(topic => new ShareFetchRequest.FetchTopic
        {
            TopicId = topic.Key.Value,
            Partitions = [.. topic.Select(partition => new ShareFetchRequest.FetchPartition
            {
                PartitionIndex = partition.Partition,
                AcknowledgementBatches = [.. StatementBatches.Of(statements.Where(statement => statement.Partition == partition)).Select(static batch =>
                    new ShareFetchRequest.AcknowledgementBatch { FirstOffset = batch.First, LastOffset = batch.Last, AcknowledgeTypes = batch.Types })],
            })],
        }),
    ];

    private async Task<List<ErrorCode>> SayAsync(string memberId, List<Statement> statements, int withEpoch, CancellationToken cancellation)
    {
        if (statements.Count == 0 && withEpoch != FinalEpoch)
        {
            return [];
        }

        var request = new ShareAcknowledgeRequest
        {
            GroupId = options.GroupId,
            MemberId = memberId,
            ShareSessionEpoch = withEpoch,
            IsRenewAck = statements.Exists(static statement => statement.Type == AcknowledgeType.Renew),
            Topics = [.. statements.GroupBy(static statement => statement.Partition).GroupBy(static partition => partition.Key.TopicId).Select(static topic => new ShareAcknowledgeRequest.AcknowledgeTopic
            {
                TopicId = topic.Key.Value,
                Partitions = [.. topic.Select(static partition => new ShareAcknowledgeRequest.AcknowledgePartition
                {
                    PartitionIndex = partition.Key.Partition,
                    AcknowledgementBatches = [.. StatementBatches.Of(partition).Select(static batch =>
                        new ShareAcknowledgeRequest.AcknowledgementBatch { FirstOffset = batch.First, LastOffset = batch.Last, AcknowledgeTypes = batch.Types })],
                })],
            })],
        };
        var response = await AskAsync(statements, connection => connection.SendAsync<ShareAcknowledgeResponse>(request, cancellation)).ConfigureAwait(false);
        MoveOn(response.AcquisitionLockTimeoutMs);
        List<ErrorCode> errors = [];
        foreach (var (partition, data) in response.Responses.SelectMany(static topic => topic.Partitions.Select(data => (new TopicIdPartition(new TopicId(topic.TopicId), data.PartitionIndex), data))))
        {
            Answer(statements, statement => statement.Partition == partition, data.ErrorCode);
            if (data.ErrorCode != ErrorCode.None)
            {
                errors.Add(data.ErrorCode);
            }
        }

        Answer(statements, static _ => true, ErrorCode.UnknownServerError);
        return errors;
    }

    /// <summary>Who waits for an answer hears of it when there is none.</summary>
    private async Task<TResponse> AskAsync<TResponse>(List<Statement> statements, Func<BrokerConnection, Task<TResponse>> send)
        where TResponse : IErrorResponse
    {
        try
        {
            var response = await send(connection!).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode);
            return response;
        }
        catch (Exception problem) when (problem is KafkaException or OperationCanceledException)
        {
            statements.ForEach(statement => held.Complete(statement, (problem as KafkaException)?.Error ?? ErrorCode.NetworkException));
            throw;
        }
    }

    private void MoveOn(int lockMs)
    {
        epoch = epoch == int.MaxValue ? 1 : epoch + 1;
        held.LockMs = lockMs > 0 ? lockMs : held.LockMs;
    }

    /// <summary>Takes those out that are meant, and tells who waits for them; or says them again where that may help.</summary>
    private void Answer(List<Statement> statements, Func<Statement, bool> isMeant, ErrorCode error)
    {
        foreach (var statement in statements.Where(isMeant))
        {
            if (error == ErrorCode.CoordinatorNotAvailable && Environment.TickCount64 - statement.SaidAt < options.ApiTimeoutMs)
            {
                held.SayAgain(this, statement);
                continue;
            }

            if (error == ErrorCode.None && statement is { Type: AcknowledgeType.Renew, Record: { } record })
            {
                record.LockedUntil = statement.SaidAt + held.LockMs;
            }

            held.Complete(statement, error);
        }

        statements.RemoveAll(new Predicate<Statement>(isMeant));
    }

    private void Take(ShareTarget target, ShareFetchResponse.PartitionData data, long lockedUntil)
    {
        try
        {
            var bytes = data.Records is { } payload && payload.TryGetMemory(out var memory) ? memory : default;
            var (records, gaps) = AcquiredRange.Select(new FetchedRecords(target.Partition, bytes, data.AcquiredRecords[0].FirstOffset, null, options), data.AcquiredRecords, lockedUntil);
            held.Add(this, target.Id, records.ConvertAll(record => new HeldRecord(this, target.Id, record)), gaps);
        }
        catch (KafkaException problem)
        {
            held.Fail(problem); // others may have better luck when the lock ends
        }
    }
}
