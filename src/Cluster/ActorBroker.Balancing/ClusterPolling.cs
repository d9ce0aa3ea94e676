using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Balancing;

/// <summary>Repeats idempotent steps across broker restarts and controller changes.</summary>
internal static class ClusterPolling
{
    /// <summary>How long a broker's metadata may contradict an acknowledged change before the change counts as undone.</summary>
    public static readonly TimeSpan MaxMetadataLag = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxOutage = TimeSpan.FromMinutes(2);

    public static async Task UntilAsync(Func<Task<bool>> step, CancellationToken cancellation)
    {
        while (!await RetryAsync(step, cancellation))
        {
            await Task.Delay(Interval, cancellation);
        }
    }

    public static Task RetryAsync(Func<Task> step, CancellationToken cancellation) => RetryAsync<bool>(
        async () =>
        {
            await step();
            return true;
        },
        cancellation);

    public static async Task<T> RetryAsync<T>(Func<Task<T>> step, CancellationToken cancellation)
    {
        var outage = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                return await step();
            }
            catch (KafkaException error) when (IsTransient(error) && outage.Elapsed < MaxOutage)
            {
                await Task.Delay(Interval, cancellation);
            }
        }
    }

    /// <summary>A broker can be fenced after a step has listed it. The next attempt no longer contacts that broker.</summary>
    private static bool IsTransient(KafkaException error) => error.IsRetriable || error.Error == ErrorCode.BrokerNotAvailable;
}
