using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>How a replica that throws is started again.</summary>
/// <param name="FirstPause">Before the first restart; doubles with each one.</param>
/// <param name="LongestPause">Where the doubling ends.</param>
/// <param name="Limit">Restarts within <paramref name="Window"/>; after one more failure the replica stays offline.</param>
public sealed record ReplicaRestarts(TimeSpan FirstPause, TimeSpan LongestPause, int Limit, TimeSpan Window)
{
    public static ReplicaRestarts Default { get; } = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10), 5, TimeSpan.FromMinutes(10));

    internal TimeSpan PauseAfter(int failures) =>
        new Backoff((long)FirstPause.TotalMilliseconds, (long)LongestPause.TotalMilliseconds).Delay(failures);
}
