using ActorBroker.Model;

namespace ActorBroker.Replicas.Pacing;

/// <summary>
/// Feeds a node's produce latencies to <see cref="PacingCore"/>, and divides its rate evenly among the nodes with which
/// this node exchanges catch-up traffic. A timer exists only while a read waits. Thread-safe.
/// </summary>
internal sealed class CatchUpPacer(PacingCore core, TimeProvider time)
{
    private static readonly TimeSpan ServeInterval = TimeSpan.FromMilliseconds(4);

    private readonly Lock gate = new();
    private readonly LatencyCounts requests = new();
    private readonly Dictionary<NodeId, PacedPeer> peers = [];
    private long steppedAt = time.GetTimestamp();
    private ITimer? timer;

    private MonotonicTime Now => MonotonicTime.Of(time);

    private double RatePerPeer => core.Rate / peers.Count;

    private long SinceStepMs => (long)time.GetElapsedTime(Volatile.Read(ref steppedAt)).TotalMilliseconds;

    /// <summary>Records the latency of a produce request. Never waits for the lock.</summary>
    public void OnProduced(TimeSpan latency)
    {
        if (SinceStepMs >= PacingCore.IntervalMs && gate.TryEnter())
        {
            try
            {
                StepIfDue();
            }
            finally
            {
                gate.Exit();
            }
        }

        requests.Add(latency.TotalMilliseconds);
    }

    /// <summary>Returns the bytes that the copy may read, or 0 if it must wait to be woken.</summary>
    public int Acquire(PacedCopy copy)
    {
        lock (gate)
        {
            var peer = Activate(copy.Follower);
            peer.Enqueue(copy);
            peer.Serve(RatePerPeer, Now, copy);
            ScheduleIfWaiting(peer);
            return copy.Granted;
        }
    }

    /// <summary>Records a catch-up push, which uses up the grant if it was read under one.</summary>
    public void OnSent(PacedCopy copy, int bytes, bool wasGranted)
    {
        lock (gate)
        {
            var peer = Activate(copy.Follower);
            peer.Bytes += bytes;
            if (wasGranted)
            {
                peer.Settle(copy, bytes);
                peer.Serve(RatePerPeer, Now);
            }
        }
    }

    /// <summary>Records a received catch-up push. Returns the bytes per second to report to the leader, when a report is due.</summary>
    public long? OnReceived(NodeId leader, int bytes)
    {
        lock (gate)
        {
            var peer = Activate(leader);
            peer.Bytes += bytes;
            if (double.IsInfinity(core.Rate) || Now < peer.NextReportAt)
            {
                return null;
            }

            peer.NextReportAt = Now + (PacingCore.IntervalMs / 2);
            return (long)Math.Ceiling(RatePerPeer);
        }
    }

    /// <summary>Applies the rate that a follower's node reported. It expires unless the node repeats it.</summary>
    public void OnLimit(NodeId follower, long bytesPerSecond)
    {
        lock (gate)
        {
            Activate(follower).Limit = (bytesPerSecond, Now + PacingCore.IdleMs);
        }
    }

    private PacedPeer Activate(NodeId node)
    {
        StepIfDue();
        if (!peers.TryGetValue(node, out var peer))
        {
            peer = peers[node] = new PacedPeer(Now);
        }

        peer.ActiveAt = Now;
        return peer;
    }

    private void StepIfDue()
    {
        var elapsedMs = SinceStepMs;
        if (elapsedMs < PacingCore.IntervalMs)
        {
            return;
        }

        Volatile.Write(ref steppedAt, time.GetTimestamp());
        var interval = new LatencyCounts();
        requests.MoveTo(interval);

        // The rate must be able to grow when one peer uses up its share, even if the other peers do not.
        core.Step(elapsedMs, interval, peers.Count == 0 ? 0 : peers.Values.Max(static peer => peer.Bytes) * peers.Count);
        foreach (var (node, peer) in peers)
        {
            peer.Bytes = 0;
            if (!peer.HasWaiting && Now - peer.ActiveAt >= PacingCore.IdleMs)
            {
                peers.Remove(node);
            }
        }
    }

    private void ScheduleIfWaiting(PacedPeer peer)
    {
        if (peer.HasWaiting)
        {
            timer ??= time.CreateTimer(_ => ServeAll(), null, ServeInterval, Timeout.InfiniteTimeSpan);
        }
    }

    private void ServeAll()
    {
        lock (gate)
        {
            timer?.Dispose();
            timer = null;
            StepIfDue();
            foreach (var peer in peers.Values)
            {
                peer.Serve(RatePerPeer, Now);
                ScheduleIfWaiting(peer);
            }
        }
    }
}
