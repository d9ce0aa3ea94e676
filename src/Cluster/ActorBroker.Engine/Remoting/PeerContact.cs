using Akka.Remote.Transport;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// Tracks until when this node and one peer reached each other. Every received frame proves one direction. The peer's pulses fill the
/// gaps between its frames, and report a failure of the other direction. Times are timestamps of the clock. Thread-safe.
/// </summary>
internal sealed class PeerContact(TimeProvider time)
{
    /// <summary>A direction counts as silent after this many intervals. Frames are at most one and a half intervals apart.</summary>
    public const int SilentIntervals = 2;

    private readonly Lock gate = new();
    private AssociationHandle? outbound;
    private AssociationHandle? inbound;
    private long inboundOpenedAt;
    private long? receivedAt;
    private long sentAt;
    private bool isReportDue;
    private TimeSpan longestGap;

    /// <summary>Until when the peer says that it has received our frames; null before its first pulse on the current connection.</summary>
    private long? peerReceivedUntil;

    public bool IsConnected => outbound is not null || inbound is not null;

    /// <summary>Returns the last time at which both directions worked, or null if that is unknown. A report can move it back.</summary>
    /// <param name="identifiedAt">When the caller last identified the peer. A later connection may come from another process.</param>
    public long? GetLastContact(long identifiedAt = long.MaxValue)
    {
        lock (gate)
        {
            return peerReceivedUntil is { } until && inboundOpenedAt <= identifiedAt ? Math.Min(receivedAt!.Value, until) : null;
        }
    }

    /// <summary>Returns whether both directions are connected, and the peer has not reconnected since it was identified.</summary>
    public bool IsIntact(long identifiedAt)
    {
        lock (gate)
        {
            return outbound is not null && inbound is not null && inboundOpenedAt <= identifiedAt;
        }
    }

    /// <summary>Returns the longest time between two received frames since the last call.</summary>
    public TimeSpan TakeLongestGap()
    {
        lock (gate)
        {
            var gap = longestGap;
            longestGap = TimeSpan.Zero;
            return gap;
        }
    }

    /// <summary>Returns whether the connection is the latest in its direction. Older ones prove nothing.</summary>
    public bool Uses(AssociationHandle connection) => connection == outbound || connection == inbound;

    public void OnOpened(AssociationHandle connection, bool isOutbound)
    {
        lock (gate)
        {
            if (isOutbound)
            {
                outbound = connection;
                isReportDue = true;
                return;
            }

            inbound = connection;
            inboundOpenedAt = time.GetTimestamp();
            peerReceivedUntil = null;
        }
    }

    public void OnClosed(AssociationHandle connection)
    {
        lock (gate)
        {
            outbound = connection == outbound ? null : outbound;
            inbound = connection == inbound ? null : inbound;
        }
    }

    public void OnSent(AssociationHandle connection)
    {
        if (connection == outbound)
        {
            Volatile.Write(ref sentAt, time.GetTimestamp());
        }
    }

    /// <param name="reportedSilence">The content of a pulse; null for any other frame.</param>
    public void OnReceived(AssociationHandle connection, TimeSpan? reportedSilence)
    {
        lock (gate)
        {
            if (connection != inbound)
            {
                return;
            }

            var now = time.GetTimestamp();
            var gap = time.GetElapsedTime(receivedAt ?? now, now);
            longestGap = gap > longestGap ? gap : longestGap;
            receivedAt = now;
            if (reportedSilence is { } silence)
            {
                // Further reports of the same silence differ by their delays, which must not look like progress.
                var silentSince = now - (long)(silence.TotalSeconds * time.TimestampFrequency);
                peerReceivedUntil = silence == TimeSpan.Zero ? long.MaxValue : Math.Min(silentSince, peerReceivedUntil ?? silentSince);
            }
        }
    }

    /// <summary>Sends a pulse, unless a recent frame has the same meaning. One thread calls this, once in each interval.</summary>
    public void SendPulse(TimeSpan interval)
    {
        AssociationHandle? connection;
        TimeSpan report;
        lock (gate)
        {
            var silence = receivedAt is { } at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;
            var isSilent = silence > SilentIntervals * interval;
            var isNeeded = isSilent || isReportDue || time.GetElapsedTime(sentAt) >= interval / 2;
            connection = isNeeded ? outbound : null;
            report = isSilent ? silence : TimeSpan.Zero;
            isReportDue = isSilent;
        }

        connection?.Write(PulseFrame.Encode(report));
    }
}
