using ActorBroker.Model;
using ActorBroker.Platform;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Fetching;

/// <summary>
/// A fetch on its way: reads what is there, and when that is less than the client wants, waits in the node's purgatory until enough
/// is, an error appears, the client's wait is over or the node stops. Completes its request exactly once.
/// </summary>
internal sealed class FetchOperation : IThreadPoolWorkItem, IDisposable
{
    private const int Evaluating = 0;
    private const int Parked = 1;
    private const int Woken = 2;
    private const int Done = 3;

    /// <summary>Reading more partitions takes longer than waking another thread.</summary>
    private const int MaxTargetsReadByWaker = 64;

    private readonly Broker broker;
    private readonly RequestContext context;
    private readonly FetchRequest request;
    private readonly FetchSessionCache sessions;
    private readonly FetchSession? session;
    private readonly bool incremental;
    private readonly FetchReader reader;
    private readonly Action wake;
    private List<FetchTarget> targets;

    /// <summary>The source of the targets while this is the latest incremental fetch of an open session; otherwise null.</summary>
    private SessionPartitions? tracked;

    private WaitingFetch? waiting;
    private Timer? deadline;
    private Resumption? resumption;
    private CancellationTokenRegistration stopping;
    private int state = Evaluating;
    private int minBytes;
    private bool isExtended;

    /// <summary>Whether the next read is brief, because it finds only the records that have just been committed.</summary>
    private bool isAtTail;
    private volatile bool expired;

    public FetchOperation(Broker broker, RequestContext context, FetchRequest request, FetchSessionCache sessions, FetchSession? session, bool incremental, List<FetchTarget> targets)
    {
        this.broker = broker;
        this.sessions = sessions;
        this.context = context;
        this.request = request;
        this.session = session;
        this.incremental = incremental;
        this.targets = targets;
        wake = Wake;
        reader = new FetchReader(broker, context, request);
        // More than a response may hold would never come together.
        minBytes = Math.Min(request.MinBytes, reader.MaxBytes);
    }

    /// <summary>Answers at once when it can, else parks.</summary>
    public void Start()
    {
        if (incremental && session is not null)
        {
            tracked = session.Partitions;
            lock (tracked.Gate)
            {
                tracked.Attach(wake);
            }
        }

        Evaluate();
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            Evaluate();
        }
        catch (Exception exception)
        {
            // Nobody above would catch it: a bug costs the connection, not the process.
            Volatile.Write(ref state, Done);
            Dispose();
            context.Fail(exception);
        }
    }

    /// <summary>Stops the clock and leaves the purgatory; the operation does it itself when it answers.</summary>
    public void Dispose()
    {
        waiting?.Dispose();
        waiting = null;
        deadline?.Dispose();
        stopping.Unregister();
    }

    private WaitingFetch Park()
    {
        // Nothing of the request points into its frame: a parked fetch should not pin network memory.
        context.ReleaseBuffer();

        // A connection whose client is gone is noticed when its answer is sent: nobody waits longer than a connection may be idle.
        var longestMs = broker.Options.Limits.ConnectionsMaxIdleMs;
        var waitMs = longestMs < 0 ? request.MaxWaitMs : Math.Min(request.MaxWaitMs, longestMs);
        deadline = new Timer(static operation => ((FetchOperation)operation!).Expire(), this, Math.Max(0, waitMs), Timeout.Infinite);
        stopping = context.Connection.Stopping.UnsafeRegister(static operation => ((FetchOperation)operation!).Expire(), this);
        return broker.Purgatory.Enter([], wake);
    }

    private void Expire()
    {
        expired = true;
        Wake();
    }

    private void Wake()
    {
        while (true)
        {
            switch (Volatile.Read(ref state))
            {
                case Parked when Interlocked.CompareExchange(ref state, Evaluating, Parked) == Parked:
                    // The other partitions of a batch may become readable too, and then share the response.
                    ResumeAfterBatch();
                    return;
                case Evaluating when Interlocked.CompareExchange(ref state, Woken, Evaluating) == Evaluating:
                case Woken:
                case Done:
                    return;
            }
        }
    }

    private void ResumeAfterBatch()
    {
        // A pool with a backlog is already awake.
        if (isAtTail && ThreadPool.PendingWorkItemCount == 0 && IoBatch.TryFollowUp(this))
        {
            return;
        }

        resumption ??= new Resumption(this);
        if (!IoBatch.TryDefer(resumption))
        {
            Resume();
        }
    }

    private void Resume() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);

    private void Evaluate()
    {
        while (true)
        {
            if ((session is null ? TryFinish() : TryFinishInSession(session.Partitions)) is { } response)
            {
                context.Complete(response);
                return;
            }

            if (Interlocked.CompareExchange(ref state, Parked, Evaluating) == Evaluating)
            {
                return;
            }

            Interlocked.Exchange(ref state, Evaluating);
        }
    }

    private FetchResponse? TryFinishInSession(SessionPartitions partitions)
    {
        lock (partitions.Gate)
        {
            if (tracked is null || partitions.IsAttached(wake))
            {
                return TryFinish();
            }

            // The session has ended, or its client has reconnected and sent the next fetch. This one must not consume that fetch's changes.
            (tracked, targets) = (null, partitions.CopyAll());
            return TryFinish(mustRead: true);
        }
    }

    /// <summary>Returns the response, or null after arranging to be woken.</summary>
    private FetchResponse? TryFinish(bool mustRead = false)
    {
        tracked?.CollectChanges(waiting);
        if (!mustRead && !expired && !context.Connection.IsClosed && waiting is { HasEnough: false })
        {
            waiting.AwaitRest();
            return null;
        }

        targets = tracked?.GetActive(reader.GetConditions()) ?? targets;
        var read = reader.Read(targets);
        if (read.Satisfies(minBytes) || !MayWait(read))
        {
            Volatile.Write(ref state, Done);
            Dispose();
            tracked?.Attach(null);
            return CreateResponse(read);
        }

        tracked?.Settle(targets, read);
        isAtTail = read is { Bytes: 0, IsLoading: false } && (tracked is not null || targets.Count <= MaxTargetsReadByWaker);
        read.Release();
        waiting ??= Park();
        waiting.Clear();
        foreach (var target in targets)
        {
            if (target is { Subscription: null, Source: { } source })
            {
                waiting.Add(source, target.Seen);
            }
        }

        waiting.Await(Math.Max(1, minBytes - read.Bytes - read.OmittedBytes));
        return null;
    }

    private bool MayWait(FetchRead read) => !context.Connection.IsClosed && (waiting is null
        ? (request.MaxWaitMs > 0 || read.AwaitsStore) && (tracked?.Count ?? targets.Count) > 0
        : !expired || TryExtend(read));

    /// <summary>Waits longer for the remote store than the client would wait for new records (KIP-1018).</summary>
    private bool TryExtend(FetchRead read)
    {
        var extraMs = broker.Options.Tiering.FetchMaxWaitMs - Math.Max(0, request.MaxWaitMs);
        if (!read.AwaitsStore || isExtended || extraMs <= 0)
        {
            return false;
        }

        (isExtended, expired, minBytes) = (true, false, 0);
        deadline!.Change(extraMs, Timeout.Infinite);
        return !context.Connection.Stopping.IsCancellationRequested;
    }

    private FetchResponse CreateResponse(FetchRead read)
    {
        var response = new FetchResponse { SessionId = session?.Id ?? FetchSessionCache.NoSession };
        FetchResponse.FetchableTopicResponse? topic = null;
        var rotated = incremental ? tracked : session?.Partitions;
        for (var i = 0; i < targets.Count; i++)
        {
            var (target, data) = (targets[i], read.Partitions[i]);
            Count(target, data);
            if (data is null || (incremental && !target.MustReport(data)))
            {
                continue;
            }

            target.Remember(data);
            if (topic is null || topic.TopicId != target.TopicId.Value || topic.Topic != (target.Topic ?? ""))
            {
                topic = new() { Topic = target.Topic ?? "", TopicId = target.TopicId.Value };
                response.Responses.Add(topic);
            }

            topic.Partitions.Add(data);
            if (data.Records is { Size: > 0 })
            {
                context.Connection.NoteProgress();
                rotated?.MoveToEnd(target);
            }
        }

        tracked?.CountIdlePartitions();
        reader.AddLeaderEndpoints(response);
        if (context.HoldsBack(response))
        {
            read.Release();
            return WithoutRecords();
        }

        tracked?.Settle(targets, read);
        return response;
    }

    private void Count(FetchTarget target, FetchResponse.PartitionData? data)
    {
        if (target.Source is { Traffic: var traffic } source)
        {
            traffic.Add(TopicCount.FetchRequests);
            if (data is { ErrorCode: not ErrorCode.None })
            {
                traffic.Add(TopicCount.FailedFetchRequests);
            }
            else if (data?.Records is { Size: > 0 and var bytes })
            {
                traffic.Add(TopicCount.BytesOut, bytes);
                source.Consumed.Add(bytes, Environment.TickCount64);
                broker.TopicClients?.Record(context.Connection, context.ClientId, source.Id.Topic, traffic, isWrite: false, bytes, 0);
            }
        }
    }

    /// <summary>For a client above its quota: it asks again for the same (KIP-219).</summary>
    private FetchResponse WithoutRecords()
    {
        if (incremental)
        {
            // It has not heard of any partition what it would have heard.
            tracked?.ForgetReported();
            return new FetchResponse { SessionId = session?.Id ?? FetchSessionCache.NoSession };
        }

        // A client cannot begin a session with an answer that leaves out what it asked for.
        if (session is not null)
        {
            sessions.Close(session.Owner, session.Id);
        }

        return new FetchResponse { SessionId = FetchSessionCache.NoSession };
    }

    private sealed class Resumption(FetchOperation operation) : IThreadPoolWorkItem
    {
        public void Execute() => operation.Resume();
    }
}
