using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>Runs the doctor's check for stuck groups in the background, while a page polls it. This class is thread-safe.</summary>
internal sealed class StuckGroupWatch(KafkaAdmin admin, TimeProvider time)
{
    /// <summary>An older sample or result says nothing about the present.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(3);

    private readonly Lock gate = new();
    private Task? checking;
    private long startedAt;
    private volatile Sample? last;

    /// <summary>Returns the latest findings without waiting, and starts the next check if it is due.</summary>
    public IReadOnlyList<Finding> Poll()
    {
        lock (gate)
        {
            if (checking is null || (checking.IsCompleted && time.GetElapsedTime(startedAt) >= GroupHealth.StuckAfter))
            {
                (startedAt, checking) = (time.GetTimestamp(), Task.Run(CheckAsync));
            }
        }

        return Recent?.Findings ?? [];
    }

    private Sample? Recent => last is { } sample && time.GetElapsedTime(sample.At) <= MaxAge ? sample : null;

    private async Task CheckAsync()
    {
        try
        {
            using var timeout = time.Timeout(MaxAge);
            var groups = await new GroupHealth(admin).LookAsync(timeout.Token).ConfigureAwait(false);
            var findings = Recent is { } before ? GroupHealth.Compare(before.Groups, groups, time.GetElapsedTime(before.At)) : [];
            last = new Sample(time.GetTimestamp(), groups, [.. findings]);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            last = null; // The other checks report why the cluster does not respond.
        }
    }

    private sealed record Sample(long At, IReadOnlyList<GroupHealth.Look> Groups, IReadOnlyList<Finding> Findings);
}
