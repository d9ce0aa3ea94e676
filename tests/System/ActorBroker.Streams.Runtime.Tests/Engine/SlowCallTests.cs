using ActorBroker.Protocol;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Streams.Runtime.Tests;

public sealed class SlowCallTests(RuntimeCluster cluster) : RuntimeScenario(cluster)
{
    [Fact]
    public async Task No_transaction_is_open_while_a_commit_waits_for_calls()
    {
        await CreateAsync(Input);
        await Task.WhenAll(SendAsync("k", "a"), SendAsync("k", "b"));
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var forwarded = 0;
        var instance = await StartAsync(
            builder =>
            {
                var input = builder.Stream<string, string>(Input);
                input.To(Output);
                input.ForEach((_, _) => Interlocked.Increment(ref forwarded));
                input.ForEachAsync(async (_, value, cancellation) =>
                    await (value == "a" ? Task.CompletedTask : release.Task).WaitAsync(cancellation));
            },
            static options => (options.ProgressTimeout, options.ClientProperties["linger.ms"]) = (TimeSpan.FromMilliseconds(300), "0"));

        await UntilAsync(async () => Volatile.Read(ref forwarded) == 2 && (await HealthOf(instance)).Status == HealthStatus.Unhealthy);

        Assert.DoesNotContain(await Kafka.RecordsAsync(Output), static record => record.ValueText == "b");
        Assert.InRange(await CommittedAsync(Input), 0, 1);
        release.SetResult();
        await ExpectAsync("k=a", "k=b");
        await UntilAsync(async () => (await HealthOf(instance)).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Repeated_rollbacks_are_not_progress()
    {
        await CreateAsync(Input);
        var instance = await StartAsync(Appending(), static options => options.ProgressTimeout = TimeSpan.FromMilliseconds(300));
        await SendAsync("k", "a");
        await ExpectAsync("k=a");

        var fault = Kafka.Faults.Answer(ApiKey.Produce, ErrorCode.InvalidProducerEpoch, int.MaxValue, OwnRequests);
        await SendAsync("k", "b");
        await UntilAsync(async () => await HealthOf(instance) is { Status: not HealthStatus.Healthy, Description: { } text }
            && text.Contains("no progress") && text.Contains("INVALID_PRODUCER_EPOCH"));
        fault.Stop();

        await ExpectAsync("k=a", "k=ab");
        await UntilAsync(async () => (await HealthOf(instance)).Status == HealthStatus.Healthy);
    }

    private static Task<HealthCheckResult> HealthOf(StreamsApplication instance)
    {
        var check = new StreamsHealthCheck(instance);
        return check.CheckHealthAsync(new() { Registration = new("streams", check, null, null) });
    }
}
