using ActorBroker.Connect;
using ActorBroker.Connectors.Http.Common;

namespace ActorBroker.Connectors.Http.Requests;

/// <summary>Decides whether and when the HTTP sink repeats a request.</summary>
internal sealed class HttpRetryPolicy(HttpSinkOptions options)
{
    private readonly (int First, int Last)[] statuses = [.. options.RetryStatuses.Select(ParseRange)];

    /// <summary>Returns the delay before the next attempt, or null if the reply is final.</summary>
    public TimeSpan? DelayAfter(HttpReply reply, int retries)
    {
        var isRetriable = reply.Status == 0 || statuses.Any(range => reply.Status >= range.First && reply.Status <= range.Last);
        if (!isRetriable || retries >= options.Retry.MaxRetries)
        {
            return null;
        }

        var backoff = options.BackoffPolicy == "CONSTANT_VALUE" ? options.Retry.InitialBackoff : options.Retry.GetDelay(retries);
        return TimeSpan.FromTicks(Math.Max(backoff.Ticks, Math.Min(reply.RetryAfter?.Ticks ?? 0, TimeSpan.TicksPerHour)));
    }

    private static (int, int) ParseRange(string text)
    {
        var bounds = text.Split('-', 2, StringSplitOptions.TrimEntries);
        return int.TryParse(bounds[0], out var first) && int.TryParse(bounds[^1] is "" ? "999" : bounds[^1], out var last)
            && first >= 300 && first <= last
            ? (first, last)
            : throw new PluginSettingsException("retry.on.status.codes", "Expected codes or ranges from 300 up, such as 408,429,500-.");
    }
}
