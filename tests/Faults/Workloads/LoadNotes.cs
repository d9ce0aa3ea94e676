using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What all clients of one load share, whatever they do.</summary>
internal abstract class LoadNotes(Workload workload, ProcessCluster cluster)
{
    private volatile bool isDraining;

    public abstract LoadTopics Topics { get; }

    public abstract LoadHistory History { get; }

    /// <summary>Set when nothing new is written any more: from then on readers read to the end, without detours.</summary>
    public bool IsDraining
    {
        get => isDraining;
        set => isDraining = value;
    }

    /// <summary>Gets the error on which a client has given up; null if none has.</summary>
    public Exception? TimedOut { get; private set; }

    public static long NowUs => SharedClock.NowUs;

    public ProcessCluster Cluster => cluster;

    /// <summary>Logs an error that a fault may have caused.</summary>
    public void Refused(string whom, KafkaException problem) => workload.LogError(whom, problem);

    /// <summary>Records that a client has ended because the cluster was unavailable. The round then ends as stalled.</summary>
    public void GiveUp(Exception error)
    {
        workload.LogError("a client that has ended", error);
        TimedOut = error;
    }

    /// <summary>Records that a lane has completed an operation.</summary>
    public void Progress(int lane) => workload.History.Acknowledge(workload.History.Send(lane));

    /// <summary>Runs a client. If it times out, the load stalls. Any other exception is an anomaly.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> runAsync, CancellationToken stopping)
    {
        await Task.Yield();
        try
        {
            await runAsync(stopping);
        }
        catch (Exception error) when (error is TimeoutException or KafkaException { IsRetriable: true })
        {
            GiveUp(error);
        }
        catch (Exception error)
        {
            workload.Fail($"a client failed: {error}");
        }
    }

    /// <summary>One place of a group: one member after the other stays for a while, the last one to the end.</summary>
    public Func<CancellationToken, Task> Place(Func<CancellationToken, Task> liveAsync, Random random)
    {
        var chance = new Random(random.Next());
        return stopping => TakeTurnsAsync(liveAsync, chance, stopping);
    }

    protected static T Choose<T>(Random random, params T[] values) => values[random.Next(values.Length)];

    private async Task TakeTurnsAsync(Func<CancellationToken, Task> liveAsync, Random random, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            using var leaving = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            if (!IsDraining)
            {
                leaving.CancelAfter(random.Next(5_000, 40_000));
            }

            try
            {
                await liveAsync(leaving.Token);
            }
            catch (KafkaException problem)
            {
                Refused("member", problem);
            }

            if (!IsDraining)
            {
                await Task.Delay(random.Next(2_000), CancellationToken.None);
            }
        }
    }
}
