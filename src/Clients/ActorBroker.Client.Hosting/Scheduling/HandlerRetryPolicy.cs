using ActorBroker.Model;

namespace ActorBroker.Client.Hosting;

/// <summary>Decides what happens to a record that has failed.</summary>
internal sealed class HandlerRetryPolicy(HostedConsumerOptions options)
{
    private const int DefaultMaxAttempts = 5;

    private readonly List<RetryTopic> topics = [.. options.Retry.Topics];
    private readonly int? maxAttempts = options.Retry.MaxAttempts ?? (options.DeadLetterTopic is null ? null : DefaultMaxAttempts);
    private readonly Backoff backoff = new(
        (long)options.Retry.InitialBackoff.TotalMilliseconds, (long)options.Retry.MaxBackoff.TotalMilliseconds);

    public bool IsRetryTopic(string topic) => StageOf(topic) >= 0;

    /// <param name="attempts">The number of failed attempts in this topic.</param>
    public bool MayRetryInPlace(string topic, int attempts) => !IsRetryTopic(topic) && !(attempts >= maxAttempts);

    /// <summary>Returns the topic for a record that is not retried in place, or null if there is none.</summary>
    public string? NextTopic(string topic, bool isPermanent) =>
        isPermanent ? options.DeadLetterTopic : topics.ElementAtOrDefault(StageOf(topic) + 1)?.Name ?? options.DeadLetterTopic;

    public long BackoffMs(int failures) => backoff.DelayMs(failures);

    /// <summary>Returns how long a record still has to wait. A timestamp in the future does not extend the delay.</summary>
    public long RemainingDelayMs(ConsumeResult record, long unixTimeMs)
    {
        if (StageOf(record.Partition.Topic) is not (>= 0 and var stage))
        {
            return 0;
        }

        var delayMs = (long)topics[stage].Delay.TotalMilliseconds;
        return delayMs - Math.Clamp(unixTimeMs - record.TimestampMs, 0, delayMs);
    }

    private int StageOf(string topic)
    {
        var stage = topics.Count - 1;
        while (stage >= 0 && topics[stage].Name != topic)
        {
            stage--;
        }

        return stage;
    }
}
