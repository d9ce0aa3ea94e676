using ActorBroker.Model;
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

    private readonly Broker broker;
    private readonly RequestContext context;
    private readonly FetchRequest request;
    private readonly FetchSessionCache sessions;
    private readonly FetchSession? session;
    private readonly bool incremental;
    private readonly List<FetchTarget> targets;
    private readonly FetchReader reader;
    private WaitingFetch? waiting;
    private Timer? deadline;
    private CancellationTokenRegistration stopping;
    private int state = Evaluating;
    private int minBytes;
    private bool isExtended;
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
        reader = new FetchReader(broker, context, request);
        // More than a response may hold would never come together.
        minBytes = Math.Min(request.MinBytes, reader.MaxBytes);
    }

    /// <summary>Answers at once when it can, else parks.</summary>
    public void Start()
    {
        // A session often has many partitions without news. To park it beforehand costs a quarter of a look at them, and saves a whole one when it has to wait.
        if (incremental && request.MaxWaitMs > 0 && FindPartitions() is { Count: > 0 } all && all.Count == targets.Count)
        {
            Park(all);
            return;
        }

        var read = reader.Read(targets);
        if ((request.MaxWaitMs <= 0 && !read.AwaitsStore) || targets.Count == 0 || read.Satisfies(minBytes))
        {
            Respond(read);
            return;
        }

        read.Release();
        Park(FindPartitions());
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

    private List<Partition> FindPartitions()
    {
        var partitions = new List<Partition>(targets.Count);
        foreach (var target in targets)
        {
            if (target.Topic is { } topic && broker.Partitions.Find(topic, target.Partition) is { } partition)
            {
                partitions.Add(partition);
            }
        }

        return partitions;
    }

    private void Park(List<Partition> partitions)
    {
        // Nothing of the request points into its frame: a parked fetch should not pin network memory.
        context.ReleaseBuffer();
        waiting = broker.Purgatory.Enter(partitions, Wake);

        // A connection whose client is gone is noticed when its answer is sent: nobody waits longer than a connection may be idle.
        var longestMs = broker.Options.Limits.ConnectionsMaxIdleMs;
        var waitMs = longestMs < 0 ? request.MaxWaitMs : Math.Min(request.MaxWaitMs, longestMs);
        deadline = new Timer(static operation => ((FetchOperation)operation!).Expire(), this, Math.Max(0, waitMs), Timeout.Infinite);
        stopping = context.Connection.Stopping.UnsafeRegister(static operation => ((FetchOperation)operation!).Expire(), this);
        // What came before this was not counted.
        Evaluate();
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
                    ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
                    return;
                case Evaluating when Interlocked.CompareExchange(ref state, Woken, Evaluating) == Evaluating:
                case Woken:
                case Done:
                    return;
            }
        }
    }

    private void Evaluate()
    {
        while (true)
        {
            if (expired || context.Connection.IsClosed || waiting!.HasEnough)
            {
                waiting!.BeginLook();
                var read = reader.Read(targets);
                if (context.Connection.IsClosed || read.Satisfies(minBytes) || (expired && !TryExtend(read)))
                {
                    Volatile.Write(ref state, Done);
                    Dispose();
                    Respond(read);
                    return;
                }

                read.Release();
                waiting.Await(Math.Max(1, minBytes - read.Bytes));
            }
            else
            {
                waiting.AwaitRest();
            }

            if (Interlocked.CompareExchange(ref state, Parked, Evaluating) == Evaluating)
            {
                return;
            }

            Volatile.Write(ref state, Evaluating);
        }
    }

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

    private void Respond(FetchRead read)
    {
        var response = new FetchResponse { SessionId = session?.Id ?? FetchSessionCache.NoSession };
        FetchResponse.FetchableTopicResponse? topic = null;
        for (var i = 0; i < targets.Count; i++)
        {
            var (target, data) = (targets[i], read.Partitions[i]);
            Count(target, data);
            if (incremental && !IsNews(target, data))
            {
                continue;
            }

            Remember(target, data);
            if (topic is null || topic.TopicId != target.TopicId.Value || topic.Topic != (target.Topic ?? ""))
            {
                topic = new() { Topic = target.Topic ?? "", TopicId = target.TopicId.Value };
                response.Responses.Add(topic);
            }

            topic.Partitions.Add(data);
            if (data.Records is { Size: > 0 })
            {
                context.Connection.NoteProgress();
                session?.MoveToEnd(target);
            }
        }

        reader.AddLeaderEndpoints(response);
        if (context.HoldsBack(response))
        {
            read.Release();
            response = WithoutRecords();
        }

        context.Complete(response);
    }

    private static void Count(FetchTarget target, FetchResponse.PartitionData data)
    {
        if (target.Traffic is { } traffic)
        {
            traffic.Add(TopicCount.FetchRequests);
            if (data.ErrorCode != ErrorCode.None)
            {
                traffic.Add(TopicCount.FailedFetchRequests);
            }
            else if (data.Records is { Size: > 0 and var bytes })
            {
                traffic.Add(TopicCount.BytesOut, bytes);
                target.Consumed?.Add(bytes, Environment.TickCount64);
            }
        }
    }

    /// <summary>For a client above its quota: it asks again for the same (KIP-219).</summary>
    private FetchResponse WithoutRecords()
    {
        if (incremental)
        {
            // It has not heard of any partition what it would have heard.
            targets.ForEach(static target => target.ToldHighWatermark = -1);
            return new FetchResponse { SessionId = session?.Id ?? FetchSessionCache.NoSession };
        }

        // A client cannot begin a session with an answer that leaves out what it asked for.
        if (session is not null)
        {
            sessions.Close(session.Owner, session.Id);
        }

        return new FetchResponse { SessionId = FetchSessionCache.NoSession };
    }

    private static bool IsNews(FetchTarget target, FetchResponse.PartitionData data) =>
        data.Records is { Size: > 0 }
        || data.ErrorCode != ErrorCode.None
        || data.DivergingEpoch.EndOffset >= 0
        || data.PreferredReadReplica >= 0
        || target.ToldHighWatermark != data.HighWatermark
        || target.ToldLastStableOffset != data.LastStableOffset
        || target.ToldLogStartOffset != data.LogStartOffset;

    private static void Remember(FetchTarget target, FetchResponse.PartitionData data)
    {
        // After an error the client must hear of the partition again whatever its state is then.
        target.ToldHighWatermark = data.ErrorCode == ErrorCode.None ? data.HighWatermark : -1;
        target.ToldLastStableOffset = data.LastStableOffset;
        target.ToldLogStartOffset = data.LogStartOffset;
    }
}
