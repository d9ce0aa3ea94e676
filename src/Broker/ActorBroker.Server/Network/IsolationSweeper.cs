using ActorBroker.Metadata;

namespace ActorBroker.Server.Network;

/// <summary>
/// Disconnects clients while this node may be isolated. The node cannot know whether other brokers have taken over, but
/// its clients can find out. An error code is not enough, because a client would refresh its metadata over the same
/// connection. After a disconnect it tries another broker, and returns if there is none.
/// </summary>
/// <param name="timeout">How long a new connection stays open without progress.</param>
internal sealed class IsolationSweeper(ClusterState cluster, TimeSpan timeout, TimeProvider time)
{
    /// <summary>The interval of <see cref="Sweep"/>, and the head start that connections to other brokers get.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>A connection that makes progress on one partition may be stuck on another, so it expires too.</summary>
    private const int MaxTimeoutsWithProgress = 15;

    private readonly Lock gate = new();

    /// <summary>The open connections; null while the node is not isolated.</summary>
    private Dictionary<KafkaConnection, (long SeenAt, long ProgressAt)>? tracked;

    /// <summary>Delays a new connection, so that a client that reconnects to several brokers gets metadata from another.</summary>
    public Task DelayAsync() => cluster.Connectivity.IsIsolated ? Task.Delay(Interval, time) : Task.CompletedTask;

    /// <summary>Creates the timer of the sweeps, which runs only while the node is isolated.</summary>
    public ITimer Start(ConnectionRegistry connections)
    {
        var timer = time.CreateTimer(_ => Sweep(connections), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        cluster.IsolationChanged += Schedule;
        Schedule();
        return timer;

        void Schedule()
        {
            lock (gate)
            {
                timer.Change(TimeSpan.Zero, cluster.Connectivity.IsIsolated ? Interval : Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Closes all connections when the isolation starts, and expired connections after that.</summary>
    private void Sweep(ConnectionRegistry connections)
    {
        lock (gate)
        {
            var previous = tracked;
            if (!cluster.Connectivity.IsIsolated)
            {
                tracked = null;
                return;
            }

            tracked = [];
            var now = time.GetTimestamp();
            foreach (var connection in connections.Snapshot())
            {
                var (seenAt, progressAt) = previous is not null && previous.TryGetValue(connection, out var known) ? known : (now, now);
                progressAt = connection.Info.TakeProgress() ? now : progressAt;
                tracked[connection] = (seenAt, progressAt);
                if (previous is null || time.GetElapsedTime(progressAt, now) > timeout
                    || time.GetElapsedTime(seenAt, now) > timeout * MaxTimeoutsWithProgress)
                {
                    connection.Close("this node may be isolated, so the client should try other brokers");
                }
            }
        }
    }
}
