using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Fetching;

/// <summary>
/// The fetch sessions of this node, bounded by <c>max.incremental.fetch.session.cache.slots</c>. When full, a session that has not been
/// used for two minutes makes room; otherwise the client gets no session and repeats its partitions, which is correct but longer. The partitions
/// of all sessions are bounded too: the session that goes beyond ends.
/// </summary>
/// <param name="maxPartitions">Of all sessions together.</param>
public sealed class FetchSessionCache(int slots, int maxPartitions, TimeProvider time)
{
    internal const int NoSession = 0;
    internal const int InitialEpoch = 0;
    internal const int FinalEpoch = -1;

    /// <summary>Kafka has the same, and no setting for it.</summary>
    private const long EvictableAfterMs = 120_000;

    private readonly Lock gate = new();
    private readonly Dictionary<int, FetchSession> sessions = [];
    private long partitions;

    public int Count
    {
        get
        {
            lock (gate)
            {
                return sessions.Count;
            }
        }
    }

    /// <summary>A new session for a full fetch; null when there is no room for it.</summary>
    internal FetchSession? Open(Principal owner, bool usesTopicIds)
    {
        var now = MonotonicTime.Of(time);
        FetchSession session;
        FetchSession? evicted = null;
        lock (gate)
        {
            if (sessions.Count >= slots && !TryEvict(now, out evicted))
            {
                return null;
            }

            int id;
            do
            {
                id = Random.Shared.Next(1, int.MaxValue);
            }
            while (sessions.ContainsKey(id));
            session = new FetchSession(owner, id, usesTopicIds) { LastUsedAt = now };
            sessions[id] = session;
        }

        // Closing waits for a read of the session, so it never happens under the cache's lock.
        evicted?.Partitions.Close();
        return session;
    }

    /// <summary>Ends a session, if it is this client's.</summary>
    internal void Close(Principal owner, int id)
    {
        FetchSession? session;
        lock (gate)
        {
            if (!sessions.TryGetValue(id, out session) || session.Owner != owner)
            {
                return;
            }

            Remove(id);
        }

        session.Partitions.Close();
    }

    /// <summary>Counts what a session holds after an update; false when that is too much, and the session has ended.</summary>
    internal bool TryKeep(FetchSession session)
    {
        lock (gate)
        {
            if (!sessions.ContainsKey(session.Id))
            {
                return false;
            }

            var count = session.Partitions.Count;
            var grown = count > session.Counted;
            partitions += count - session.Counted;
            session.Counted = count;
            if (!grown || partitions <= maxPartitions)
            {
                return true;
            }

            Remove(session.Id);
        }

        session.Partitions.Close();
        return false;
    }

    /// <summary>The session for an incremental fetch, its epoch moved on; or why there is none.</summary>
    internal ErrorCode Resume(Principal owner, int id, int epoch, bool usesTopicIds, out FetchSession? session)
    {
        lock (gate)
        {
            if (!sessions.TryGetValue(id, out session) || session.Owner != owner)
            {
                return ErrorCode.FetchSessionIdNotFound;
            }

            if (session.NextEpoch != epoch)
            {
                return ErrorCode.InvalidFetchSessionEpoch;
            }

            if (session.UsesTopicIds != usesTopicIds)
            {
                return ErrorCode.FetchSessionTopicIdError;
            }

            session.NextEpoch = FetchSession.EpochAfter(epoch);
            session.LastUsedAt = MonotonicTime.Of(time);
            return ErrorCode.None;
        }
    }

    private bool TryEvict(MonotonicTime now, out FetchSession? oldest)
    {
        oldest = sessions.Values.MinBy(session => session.LastUsedAt);
        return oldest is not null && now - oldest.LastUsedAt > EvictableAfterMs && Remove(oldest.Id);
    }

    private bool Remove(int id)
    {
        if (!sessions.Remove(id, out var session))
        {
            return false;
        }

        partitions -= session.Counted;
        return true;
    }
}
