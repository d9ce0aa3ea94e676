using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Network;

/// <summary>What the request costs its client, where quotas limit that.</summary>
public sealed partial class RequestContext
{
    /// <summary>Null when nothing is counted.</summary>
    private ClientQuotas? quotas;
    private TimeProvider time = TimeProvider.System;
    private TimeProvider quotaTime = TimeProvider.System;
    private volatile Counting counting;

    /// <summary>The thread that runs the handler, while it does and its time counts; else 0.</summary>
    private volatile int handlerThread;
    private long handledUntil;

    /// <summary>The handler's time that is not counted yet, as the clock has it.</summary>
    private long uncounted;

    private enum Counting
    {
        /// <summary>The answer is not there.</summary>
        Open,
        Done,

        /// <summary>The time that it takes does not count.</summary>
        Exempt,
    }

    /// <summary>The quota that the client is above most; null when whoever set <see cref="ThrottleTimeMs"/> did not say.</summary>
    internal ClientQuota? ThrottledBy { get; private set; }

    internal bool HasRequestQuota => quotas?.Requests is not null;

    /// <summary>Most bytes of records that the client may have at once.</summary>
    internal int MostFetchedAtOnce => quotas?.Fetch is { } quota ? (int)Math.Min(quota.MostAtOnce, int.MaxValue) : int.MaxValue;

    /// <summary>Whose quota counts for partitions that the request creates or deletes.</summary>
    /// <param name="firstStrictVersion">From this version on the client understands that it is refused (KIP-599).</param>
    internal MutatingClient? MutatingClient(short firstStrictVersion) =>
        Connection.IsNode ? null : new(Connection.Principal.Name, ClientId ?? "", ApiVersion >= firstStrictVersion);

    /// <inheritdoc cref="KafkaConnection.CountFor"/>
    internal string? CountConnectionFor(Access.Principal principal) => connection.CountFor(principal);

    /// <summary>Says that the client should pause for so long at least.</summary>
    internal void Throttle(int ms) => ThrottleTimeMs = Math.Max(ThrottleTimeMs, ms);

    /// <summary>The calling thread begins to work on the request.</summary>
    /// <param name="time">Measures how long that takes.</param>
    /// <param name="quotaTime">Says when it counts.</param>
    internal void BeginCounting(ClientQuotas found, TimeProvider time, TimeProvider quotaTime)
    {
        if (found is { Produce: null, Fetch: null, Requests: null })
        {
            return;
        }

        this.time = time;
        this.quotaTime = quotaTime;
        quotas = found;
        if (found.Requests is not null)
        {
            handledUntil = time.GetTimestamp();
            handlerThread = Environment.CurrentManagedThreadId;
        }
    }

    /// <summary>The thread of <see cref="BeginCounting"/> goes on to something else. What it did since the answer counts for the client's next requests.</summary>
    internal void EndHandling()
    {
        Times?.EndHandling();
        if (handlerThread != 0)
        {
            NoteHandlerTime();
            handlerThread = 0;
            if (counting == Counting.Done)
            {
                quotas!.Requests!.Add(TakePercent(), MonotonicTime.Of(quotaTime));
            }
        }
    }

    /// <summary>Counts an answer with records. True when a quota holds it back: it is not counted then, and the client is to have one without records, and come again.</summary>
    internal bool HoldsBack(FetchResponse response)
    {
        if (quotas is null)
        {
            return false;
        }

        counting = Counting.Done;
        var now = MonotonicTime.Of(quotaTime);
        var bytes = quotas.Fetch is null ? 0 : SizeOf(response);
        var wasMostlyUnused = Add(quotas.Fetch, bytes, now);
        Add(quotas.Requests, TakePercent(), now);

        // A batch may be larger than the whole quota. It cannot wait for an unused one, because even empty responses to
        // other consumers of the same quota are counted.
        if (ThrottleTimeMs == 0 || wasMostlyUnused)
        {
            return false;
        }

        quotas.Fetch?.Add(-bytes, now);
        return true;
    }

    /// <param name="response">Null when there is none.</param>
    private void Count(IApiResponse? response)
    {
        if (counting != Counting.Open)
        {
            return;
        }

        // Answers without a throttle time are for nodes.
        counting = response is IThrottledResponse ? Counting.Done : Counting.Exempt;
        var now = MonotonicTime.Of(quotaTime);
        if (ApiKey is ApiKey.Produce or BackupApis.BatchesKey)
        {
            Add(quotas!.Produce, Length, now);
        }
        else if (response is ShareFetchResponse shared && quotas!.Fetch is not null)
        {
            // Never held back: the records are the member's already.
            Add(quotas.Fetch, SizeOf(shared), now);
        }

        if (counting == Counting.Done)
        {
            Add(quotas!.Requests, TakePercent(), now);
        }
    }

    /// <returns>Whether at least half of the quota was unused before this value.</returns>
    private bool Add(ClientQuota? quota, double value, MonotonicTime now)
    {
        var wasMostlyUnused = false;
        if (quota?.Add(value, now, out wasMostlyUnused) is { } ms && ms > ThrottleTimeMs)
        {
            (ThrottleTimeMs, ThrottledBy) = (ms, quota);
        }

        return wasMostlyUnused;
    }

    /// <summary>The handler's time that was not counted before, in percent of a second.</summary>
    private double TakePercent()
    {
        if (handlerThread == Environment.CurrentManagedThreadId)
        {
            NoteHandlerTime();
        }

        return time.GetElapsedTime(0, Interlocked.Exchange(ref uncounted, 0)).TotalSeconds * 100;
    }

    private void NoteHandlerTime()
    {
        var now = time.GetTimestamp();
        Interlocked.Add(ref uncounted, now - handledUntil);
        handledUntil = now;
    }

    private long SizeOf(FetchResponse response)
    {
        foreach (var partition in response.Responses.SelectMany(static topic => topic.Partitions))
        {
            partition.Records?.Retain();
        }

        return Measure(response);
    }

    private long SizeOf(ShareFetchResponse response)
    {
        foreach (var partition in response.Responses.SelectMany(static topic => topic.Partitions))
        {
            partition.Records?.Retain();
        }

        return Measure(response);
    }

    /// <summary>The writer releases the records once.</summary>
    private long Measure(IApiResponse response)
    {
        var writer = WriterPool.Rent();
        try
        {
            ProtocolFrames.WriteResponse(writer, response, ApiVersion, CorrelationId);
            return writer.Length;
        }
        finally
        {
            WriterPool.Return(writer);
        }
    }
}
