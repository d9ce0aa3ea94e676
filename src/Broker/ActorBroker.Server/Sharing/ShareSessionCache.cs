using ActorBroker.Coordinators.Sharing;
using ActorBroker.Protocol;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Sharing;

/// <summary>The share sessions of this node (KIP-932), bounded by <c>group.share.max.share.sessions</c>. A session ends when its member says so or its connection ends: others may have its records then.</summary>
/// <param name="maxSessions">How many there may be.</param>
public sealed class ShareSessionCache(SharePartitions shares, Func<int> maxSessions)
{
    internal const int InitialEpoch = 0;
    internal const int FinalEpoch = -1;

    private readonly Lock gate = new();
    private readonly Dictionary<ShareReader, ShareSession> sessions = [];

    /// <summary>The connections whose end is noticed.</summary>
    private readonly HashSet<ConnectionInfo> watched = [];

    /// <summary>Begins a session, in the place of the one that the member has.</summary>
    /// <returns>Null when there are too many.</returns>
    internal ShareSession? Open(ShareReader member, ConnectionInfo connection)
    {
        ShareSession? before;
        bool isNew;
        var session = new ShareSession(member, connection);
        lock (gate)
        {
            if (!sessions.TryGetValue(member, out before) && sessions.Count >= maxSessions())
            {
                return null;
            }

            sessions[member] = session;
            isNew = watched.Add(connection);
        }

        if (before is not null && before.Connection != connection)
        {
            Release(before); // its connection has ended, which this node has not noticed yet
        }

        if (isNew)
        {
            connection.WhenClosed(() => CloseAll(connection));
        }

        return session;
    }

    /// <summary>The session of a request, its epoch moved on; or why there is none. Does not end it for <see cref="FinalEpoch"/>.</summary>
    internal ErrorCode Resume(ShareReader member, int epoch, ConnectionInfo connection, out ShareSession? session)
    {
        lock (gate)
        {
            if (!sessions.TryGetValue(member, out session) || session.Connection != connection)
            {
                return ErrorCode.ShareSessionNotFound;
            }

            if (epoch == FinalEpoch)
            {
                return ErrorCode.None;
            }

            if (epoch != session.NextEpoch)
            {
                return ErrorCode.InvalidShareSessionEpoch;
            }

            session.MoveOn();
            return ErrorCode.None;
        }
    }

    private void CloseAll(ConnectionInfo connection)
    {
        List<ShareSession> ended;
        lock (gate)
        {
            watched.Remove(connection);
            ended = [.. sessions.Values.Where(session => session.Connection == connection)];
        }

        ended.ForEach(Close);
    }

    /// <summary>Ends a session, unless there is another one in its place.</summary>
    internal void Close(ShareSession session)
    {
        bool isLast;
        lock (gate)
        {
            if (!sessions.TryGetValue(session.Member, out var current) || current != session)
            {
                return;
            }

            sessions.Remove(session.Member);
            isLast = !sessions.Keys.Any(member => member.GroupId == session.Member.GroupId);
        }

        Release(session);
        if (isLast)
        {
            shares.Leave(session.Member.GroupId);
        }
    }

    /// <summary>Others may have what the member of a session has.</summary>
    internal void Release(ShareSession session)
    {
        session.Wake();
        foreach (var partition in session.InTurn)
        {
            shares.Release(session.KeyOf(partition), session.Member.MemberId);
        }
    }
}
