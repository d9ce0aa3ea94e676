namespace ActorBroker.Replicas.Pacing;

/// <summary>
/// Estimates the producers' usual p99 as the median of recent samples. A mean would remember the stall of a broker
/// failure, which comes just before most catching up.
/// </summary>
internal sealed class LatencyBaseline
{
    private const int MaxSamples = 15;
    private const int MinSampleRequests = 200;
    private const long MinSampleMs = 1_000;
    private const long MaxSampleMs = 5_000;
    private const double AssumedP99Ms = 10;

    private readonly Queue<double> samples = new();
    private LatencyCounts sample = new();
    private long sampleMs;

    public double P99Ms { get; private set; } = AssumedP99Ms;

    public void Learn(LatencyCounts requests, long elapsedMs)
    {
        requests.AddTo(sample);
        sampleMs += sample.Total > 0 ? Math.Min(elapsedMs, MinSampleMs) : 0;
        if (sampleMs < (sample.Total >= MinSampleRequests ? MinSampleMs : MaxSampleMs))
        {
            return;
        }

        samples.Enqueue(sample.P99Ms);
        if (samples.Count > MaxSamples)
        {
            samples.Dequeue();
        }

        P99Ms = samples.Order().ElementAt((samples.Count - 1) / 2);
        (sample, sampleMs) = (new LatencyCounts(), 0);
    }
}
