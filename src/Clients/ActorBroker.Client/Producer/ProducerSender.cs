using System.Collections.Concurrent;
using System.Diagnostics;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Takes batches that are due, sends them to the leaders of their partitions, and decides what becomes of them.</summary>
internal sealed class ProducerSender : IMetadataListener, IAsyncDisposable
{
    /// <summary>How long the loop sleeps at most.</summary>
    private const int IdleMs = 1000;

    private readonly ClusterClient cluster;
    private readonly ProducerOptions options;
    private readonly BufferMemory memory;
    private readonly ProducerTransactions? transactions;
    private readonly OwnFigures figures;
    private readonly PartitionQueues queues;
    private readonly ConcurrentDictionary<int, int> requestsInFlight = new();
    private readonly ConcurrentDictionary<BrokerAddress, bool> connecting = new();
    private readonly SemaphoreSlim wake = new(0);

    /// <summary>Who has it may take batches and send them: requests must leave in the order in which batches were taken.</summary>
    private readonly SemaphoreSlim turn = new(1);
    private readonly CancellationTokenSource stopping = new();
    private readonly CallPattern calls = new();

    /// <summary>What <see cref="Drain"/> has found, with its bytes; of whoever has the turn.</summary>
    private readonly Dictionary<BrokerConnection, List<ProducerBatch>> requests = [];
    private readonly Dictionary<BrokerConnection, int> sizes = [];

    /// <summary>For the next request; null while there is none.</summary>
    private List<ProducerBatch>? spare;
    private readonly ProduceMessages messages;
    private readonly Task loop;
    private ProducerIdentity identity = ProducerIdentity.None;
    private int totalInFlight;
    private int awake;

    /// <summary>Done when the last request has ended; null until the producer is closed.</summary>
    private TaskCompletionSource? drained;
    private volatile bool needsIdentity;

    /// <summary>What kept records here last; said of those that are given up.</summary>
    private volatile KafkaException? lastProblem;

    public ProducerSender(ClusterClient cluster, ProducerOptions options, BufferMemory memory, ProducerTransactions? transactions, OwnFigures figures)
    {
        this.cluster = cluster;
        this.options = options;
        this.memory = memory;
        this.transactions = transactions;
        this.figures = figures;
        needsIdentity = options.IsIdempotent && transactions is null;
        messages = new ProduceMessages(options);
        queues = new PartitionQueues(options);
        cluster.Listener = this;
        transactions?.PartitionsAdded = OnPartitionsAdded;
        loop = Task.Run(RunAsync);
    }

    /// <summary>Whether something may have waited for a request to end.</summary>
    private bool HasWork
    {
        get
        {
            if (needsIdentity)
            {
                return true;
            }

            foreach (var queue in queues.All)
            {
                if (!queue.IsEmpty)
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>A producer with transactions gets another one with each of them.</summary>
    private ProducerIdentity Identity => transactions?.Identity ?? identity;

    public IEnumerable<string> RequiredTopics =>
        queues.All.Where(static queue => queue.HasInFlight || !queue.IsEmpty).Select(static queue => queue.Partition.Topic);

    public void OnRefreshed(ClusterSnapshot snapshot)
    {
        foreach (var queue in queues.All)
        {
            if (snapshot.FatalErrorOf(queue.Partition.Topic) is { } error)
            {
                FailUnsent([queue], error);
            }
        }

        if (!needsIdentity)
        {
            Wake();
        }
    }

    public void OnRefreshFailed(KafkaException error)
    {
        lastProblem = error;
        if (!error.IsRetriable)
        {
            FailUnsent(queues.All, error);
        }
    }

    public PartitionQueue QueueOf(TopicPartition partition) => queues.Of(partition);

    public void Wake()
    {
        if (Interlocked.Exchange(ref awake, 1) == 0)
        {
            wake.Release();
        }
    }

    /// <summary>Sends what is due on the caller's thread, which saves somebody who waits for the delivery the way over another one. Leaves it to the loop when that is busy or has more to do.</summary>
    public void SendOrWake()
    {
        var isDone = false;
        var waitsHere = options.EnableBusyPolling && calls.Next(isAlone: Volatile.Read(ref totalInFlight) == 0 && turn.CurrentCount > 0);
        if (turn.Wait(0))
        {
            try
            {
                if (!needsIdentity && !cluster.IsStale)
                {
                    var now = Environment.TickCount64;
                    isDone = SendDue(now, waitsHere) == now + IdleMs;
                }
            }
            catch (KafkaException)
            {
                // The loop meets it too, and decides what follows.
            }
            finally
            {
                turn.Release();
            }
        }

        if (!isDone)
        {
            Wake();
        }
    }

    public Task FlushAsync(CancellationToken cancellation)
    {
        var pending = queues.All.SelectMany(queue => queue.SealAll()).ToList();
        Wake();
        return Task.WhenAll(pending).WaitAsync(cancellation);
    }

    /// <summary>Gives up what is not on its way, and completes when the fate of the rest is known too.</summary>
    public async Task AbandonAsync(CancellationToken cancellation)
    {
        foreach (var batch in queues.All.SelectMany(queue => queue.Abandon()))
        {
            Finish(batch, new KafkaException(ErrorCode.OperationNotAttempted, $"records for {batch.Partition}: their transaction was aborted"));
        }

        // A thread that found a partition in this transaction must not go on to take a batch of the next one.
        await turn.WaitAsync(cancellation).ConfigureAwait(false);
        turn.Release();
        await FlushAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Ends the loop; whatever was not delivered fails.</summary>
    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        wake.Release(); // Wake() does nothing to a loop that is awake, and that may have looked at the token already.
        await loop.ConfigureAwait(false);
        Volatile.Write(ref awake, 1); // nobody is left to be woken
        var last = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref drained, last);
        if (Volatile.Read(ref totalInFlight) > 0)
        {
            await last.Task.ConfigureAwait(false);
        }

        foreach (var batch in queues.All.SelectMany(queue => queue.TakeAll()))
        {
            Finish(batch, new KafkaException(ErrorCode.NetworkException, "the producer was closed"));
        }

        stopping.Dispose();
        wake.Dispose();
        turn.Dispose();
    }

    private async Task RunAsync()
    {
        var attempt = 0;
        while (!stopping.IsCancellationRequested)
        {
            Interlocked.Exchange(ref awake, 0);
            int waitMs;
            try
            {
                await turn.WaitAsync().ConfigureAwait(false);
                try
                {
                    waitMs = await StepAsync().ConfigureAwait(false);
                }
                finally
                {
                    turn.Release();
                }

                attempt = 0;
            }
            catch (KafkaException problem) when (!problem.IsRetriable && problem.Error != ErrorCode.UnknownServerError)
            {
                // Nobody gains by waiting until the delivery timeout.
                FailUnsent(queues.All, problem);
                waitMs = (int)options.RetryPause(++attempt).TotalMilliseconds;
            }
            catch (KafkaException problem)
            {
                // No identity: nothing can be sent, and batches run into their delivery timeout.
                lastProblem = problem;
                waitMs = (int)options.RetryPause(++attempt).TotalMilliseconds;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }

            FailExpired(Environment.TickCount64);
            await wake.WaitAsync(waitMs).ConfigureAwait(false);
        }
    }

    /// <summary>Sends everything that is due; the result is how many milliseconds nothing more will be.</summary>
    private async Task<int> StepAsync()
    {
        if (needsIdentity)
        {
            await RenewIdentityAsync().ConfigureAwait(false);
        }

        if (cluster.IsStale && queues.All.Length > 0)
        {
            cluster.RequestRefresh();
        }

        return (int)Math.Clamp(SendDue(Environment.TickCount64) - Environment.TickCount64, 0, IdleMs);
    }

    /// <summary>Sends every batch that is due; the result is when to look again.</summary>
    /// <param name="waitsHere">Whether the thread may wait a moment for the answer.</param>
    private long SendDue(long now, bool waitsHere = false)
    {
        var wakeAt = now + IdleMs;
        while (Drain(now, ref wakeAt) is { Count: > 0 } requests)
        {
            foreach (var (connection, batches) in requests)
            {
                requestsInFlight.AddOrUpdate(connection.Address.NodeId, 1, static (_, count) => count + 1);
                Interlocked.Increment(ref totalInFlight);
                if (SendAsync(connection, batches, waitsHere && requests.Count == 1).IsCompletedSuccessfully)
                {
                    batches.Clear();
                    spare = batches;
                }
            }
        }

        return wakeAt;
    }

    /// <summary>
    /// At most one batch of each partition for one request to each leader. Only over connections that are open: requests that wait for the
    /// same connection to open could overtake each other, and a broker believes the first sequence number that a new producer sends.
    /// </summary>
    private Dictionary<BrokerConnection, List<ProducerBatch>> Drain(long now, ref long wakeAt)
    {
        requests.Clear();
        sizes.Clear();
        var hurry = memory.IsExhausted;
        foreach (var queue in queues.All)
        {
            if (queue.IsEmpty || transactions?.MayWrite(queue.Partition) == false)
            {
                continue;
            }

            if (cluster.Snapshot.LeaderOf(queue.Partition.Topic, queue.Partition.Partition) is not { } leader)
            {
                cluster.RequestRefresh();
                continue;
            }

            if (requestsInFlight.GetValueOrDefault(leader.NodeId) >= options.MaxInFlightRequestsPerConnection)
            {
                continue;
            }

            if (cluster.TryGetConnection(leader, ConnectionPurpose.General) is not { } connection)
            {
                if (options.Acks == Acks.None && queue.Connection is not null)
                {
                    // Without responses, a closed connection is the only sign of a leader change.
                    cluster.RequestRefresh();
                }

                StartConnecting(leader);
                continue;
            }

            // A leader detects duplicates only among the last five batches, so new batches must not pass one that is
            // still in flight on another connection.
            if (queue.Connection != connection && options.IsIdempotent && queue.HasInFlight)
            {
                continue;
            }

            var used = sizes.GetValueOrDefault(connection);
            var room = used == 0 ? int.MaxValue : options.MaxRequestBytes - used;
            if (queue.TryTake(now, hurry, room, Identity, ref wakeAt) is { } batch)
            {
                sizes[connection] = used + batch.Size;
                if (!requests.TryGetValue(connection, out var batches))
                {
                    requests.Add(connection, batches = spare ?? []);
                    spare = null;
                }

                batches.Add(batch);
                queue.Connection = connection;
            }
            else if (queue.NeedsProducerId(Identity))
            {
                needsIdentity = true;
                wakeAt = now;
            }
        }

        return requests;
    }

    private void OnPartitionsAdded(IReadOnlyList<TopicPartition> partitions, KafkaException? error)
    {
        lastProblem = error ?? lastProblem;
        if (error is { IsRetriable: false })
        {
            FailUnsent([.. partitions.Select(QueueOf)], error);
        }

        Wake();
    }

    private void StartConnecting(BrokerAddress leader)
    {
        if (connecting.TryAdd(leader, true))
        {
            _ = ConnectAsync(leader);
        }
    }

    private async Task ConnectAsync(BrokerAddress leader)
    {
        try
        {
            await cluster.ConnectAsync(leader, ConnectionPurpose.General, stopping.Token).ConfigureAwait(false);
        }
        catch (KafkaException problem)
        {
            // It may not be the leader any more.
            lastProblem = problem;
            cluster.Selector.Avoid(leader, isUnresponsive: true);
            cluster.RequestRefresh();
        }
        catch (OperationCanceledException)
        {
            return;
        }
        finally
        {
            connecting.TryRemove(leader, out _);
        }

        Wake();
    }

    /// <summary>Runs without waiting until the request is in the connection's queue, so that requests leave in the order of the calls.</summary>
    private async Task SendAsync(BrokerConnection connection, List<ProducerBatch> batches, bool waitsHere)
    {
        var started = Stopwatch.GetTimestamp();
        var queuedMs = Environment.TickCount64 - batches[0].CreatedAt;
        Exception? failure = null;
        try
        {
            var version = transactions?.ProduceVersionOf(connection) ?? connection.Versions.Choose(ApiKey.Produce);
            var request = messages.RequestFor(batches);
            if (options.Acks == Acks.None)
            {
                await connection.SendWithoutAnswerAsync(request, version, stopping.Token).ConfigureAwait(false);
                foreach (var batch in batches)
                {
                    Succeed(batch, -1, -1);
                }

                return;
            }

            var response = waitsHere
                ? await connection.SendAndWaitAsync<ProduceResponse>(request, version, stopping.Token).ConfigureAwait(false)
                : await connection.SendAsync<ProduceResponse>(request, version, stopping.Token).ConfigureAwait(false);
            figures.AddBatch(queuedMs, response.ThrottleTimeMs);
            if (response.ThrottleTimeMs > 0)
            {
                (options.Connect?.Target as GatewayConnector)?.OnWriteThrottled?.Invoke(response.ThrottleTimeMs);
            }

            Apply(connection.Address, batches, response);
        }
        catch (KafkaException problem)
        {
            failure = problem;
            foreach (var batch in batches)
            {
                Decide(connection.Address, batch, problem.Error, problem.Message);
            }
        }
        catch (Exception problem)
        {
            failure = problem;
            foreach (var batch in batches)
            {
                Finish(batch, problem);
            }
        }
        finally
        {
            ClientTelemetry.CountRequest("send", connection.Address, started, failure);
            requestsInFlight.AddOrUpdate(connection.Address.NodeId, 0, static (_, count) => count - 1);
            if (Interlocked.Decrement(ref totalInFlight) == 0)
            {
                Volatile.Read(ref drained)?.TrySetResult();
            }

            if (HasWork)
            {
                Wake();
            }
        }
    }

    private void Apply(BrokerAddress leader, List<ProducerBatch> batches, ProduceResponse response)
    {
        foreach (var batch in batches)
        {
            var answer = ProduceMessages.AnswerFor(batch.Partition, response);
            if (answer is null)
            {
                Decide(leader, batch, ErrorCode.NetworkException, "the partition is missing from the broker's response");
            }
            else if (answer.ErrorCode is ErrorCode.None or ErrorCode.DuplicateSequenceNumber)
            {
                Succeed(batch, answer.ErrorCode == ErrorCode.None ? answer.BaseOffset : -1, answer.LogAppendTimeMs);
            }
            else
            {
                Decide(leader, batch, answer.ErrorCode, answer.ErrorMessage);
            }
        }
    }

    /// <summary>Sends a failed batch again, or gives it up.</summary>
    private void Decide(BrokerAddress leader, ProducerBatch batch, ErrorCode error, string? message)
    {
        var queue = QueueOf(batch.Partition);
        var isolates = options.IsolatesInvalidRecords
            && error is ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp or ErrorCode.RecordListTooLarge;
        if ((error == ErrorCode.MessageTooLarge || isolates) && queue.TrySplit(batch, isolates ? options.FailTogether : null))
        {
            ClientTrace.BatchSplit(options.Log, batch.Count, batch.Partition);
            batch.Release();
            return;
        }

        if (error.IsRetriable())
        {
            batch.MayBeStored = true;
            if (error != ErrorCode.ConcurrentTransactions)
            {
                // Following a new leader is routine, and the sequence number rules out a duplicate.
                var isLeaderChange = error is ErrorCode.NotLeaderOrFollower or ErrorCode.LeaderNotAvailable or ErrorCode.FencedLeaderEpoch;
                if (!isLeaderChange || !options.IsIdempotent)
                {
                    batch.Failures++;
                }

                // Timeouts and missing replicas are also what a replaced leader reports while it is cut off.
                cluster.RequestRefresh(leader);
            }
        }

        var isSequenceRejected = options.IsIdempotent
            && error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId or ErrorCode.InvalidProducerEpoch;
        var follows = isSequenceRejected && queue.HasOlder(batch);
        var resequence = isSequenceRejected && !follows && transactions is null && !batch.MayBeStoredInParent;
        var now = Environment.TickCount64;
        var retry = (error.IsRetriable() || follows || resequence)
            && batch.Failures <= options.MaxRetries
            && now - batch.CreatedAt < options.DeliveryTimeoutMs
            && !stopping.IsCancellationRequested;
        if (!retry || !queue.TryRetry(batch, follows ? now : now + (long)options.RetryPause(batch.Attempts).TotalMilliseconds, resequence))
        {
            Finish(batch, new KafkaException(error, message is null ? $"records for {batch.Partition}" : $"records for {batch.Partition}: {message}"));
            return;
        }

        // It is normal for the first batch of a transaction to arrive before the markers of the previous transaction.
        if (error != ErrorCode.ConcurrentTransactions || batch.Attempts > 2)
        {
            lastProblem = new KafkaException(error, $"{batch.Partition}: {message ?? error.Message()}");
            ClientTrace.SendsAgain(options.Log, batch.Count, batch.Partition, error, message);
        }
    }

    private void Succeed(ProducerBatch batch, long baseOffset, long logAppendTime)
    {
        var queue = QueueOf(batch.Partition);
        queue.Complete(batch, isStored: true);
        memory.Release(batch.ReservedBytes);
        ClientTelemetry.CountSent(batch.Partition, batch.Count, null);
        figures.CountRecords(batch.Count);
        options.OnBatchCompleted?.Invoke(batch.Partition, baseOffset < 0 ? -1 : baseOffset + batch.Count, null);
        batch.Succeed(baseOffset, logAppendTime, options.Log);
        queue.Forget(batch);
        batch.Release();
    }

    private void Finish(ProducerBatch batch, Exception error)
    {
        var queue = QueueOf(batch.Partition);
        queue.Complete(batch);
        memory.Release(batch.ReservedBytes);
        transactions?.Fail(error);
        ClientTelemetry.CountSent(batch.Partition, batch.Count, error);
        ClientTrace.NotDelivered(options.Log, batch.Count, batch.Partition, error.Message);
        options.OnBatchCompleted?.Invoke(batch.Partition, -1, error);
        batch.Fail(error, options.Log);
        queue.Forget(batch);
        batch.Release();
    }

    private void FailUnsent(PartitionQueue[] affected, KafkaException problem)
    {
        foreach (var batch in affected.SelectMany(static queue => queue.TakeExpired(long.MaxValue)))
        {
            Finish(batch, problem);
        }
    }

    private void FailExpired(long now)
    {
        foreach (var batch in queues.All.SelectMany(queue => queue.TakeExpired(now)))
        {
            Finish(batch,
                new KafkaException(ErrorCode.RequestTimedOut,
                    $"records for {batch.Partition} were not delivered within {options.DeliveryTimeoutMs} "
                    + $"ms{(lastProblem is { } last ? $"; the last error was {last.Message}" : "")}", lastProblem));
        }
    }

    /// <summary>Requests a producer id. Batches that already have a sequence keep their old id.</summary>
    private async Task RenewIdentityAsync()
    {
        var connection = await cluster.ConnectAnyAsync(stopping.Token).ConfigureAwait(false);
        var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = options.RequestTimeoutMs };
        try
        {
            var response = await connection.SendAsync<InitProducerIdResponse>(request, stopping.Token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode);
            identity = new ProducerIdentity(response.ProducerId, response.ProducerEpoch, identity.Generation + 1);
            needsIdentity = false;
        }
        catch (KafkaException)
        {
            cluster.Selector.Avoid(connection.Address);
            throw;
        }
    }
}
