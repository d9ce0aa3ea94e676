using System.Collections.Concurrent;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static ActorBroker.Client.Hosting.Tests.HostedScenario;

namespace ActorBroker.Client.Hosting.Tests;

/// <summary>Fatal errors, shared settings and health.</summary>
public sealed class HostedLifetimeTests(OneNode node) : IClassFixture<OneNode>
{
    [Theory]
    [InlineData("enable.auto.commit")]
    [InlineData("auto.commit.enable")]
    public async Task Handled_records_are_committed_although_automatic_commits_are_off(string property)
    {
        await using var test = new HostedScenario(node);
        (test.Properties[property], test.Properties["auto.commit.interval.ms"]) = ("false", "3600000");
        await test.ProduceAsync("a1", "a2");

        var host = await test.StartAsync(services => services.AddActorBrokerConsumer<Noting>(test.Topic, [test.Topic]));
        await test.WaitForSeenAsync(2);
        await host.StopAsync();

        Assert.Equal(2, await test.CommittedAsync());
    }

    [Fact]
    public async Task A_fatal_error_stops_the_host_with_an_exception()
    {
        await using var test = new HostedScenario(node);
        test.Properties["session.timeout.ms"] = "1000";

        var host = await test.StartAsync(services => services.AddActorBrokerConsumer<Noting>(test.Topic, [test.Topic]));
        var error = await Assert.ThrowsAsync<KafkaException>(() => WaitForExitAsync(host));

        Assert.Equal(ErrorCode.InvalidSessionTimeout, error.Error);
        Assert.Equal(HealthStatus.Unhealthy, (await HealthOfAsync(host)).Status);
    }

    [Fact]
    public async Task A_misspelt_property_fails_the_start()
    {
        await using var test = new HostedScenario(node);
        test.Properties["auto.offset.rest"] = "earliest";

        var error = await Assert.ThrowsAsync<ClientPropertyException>(
            () => test.StartAsync(services => services.AddActorBrokerConsumer<Noting>(test.Topic, [test.Topic])));

        Assert.Contains("auto.offset.reset", error.Message);
    }

    [Fact]
    public async Task A_stuck_handler_is_unhealthy_until_it_finishes()
    {
        await using var test = new HostedScenario(node);
        await test.ProduceAsync("a1");
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var host = await test.StartAsync(static options => options.StallTimeout = TimeSpan.FromMilliseconds(200), (_, _) => release.Task);
        await Eventually.Holds(async () => await HealthOfAsync(host) is { Status: HealthStatus.Unhealthy, Description: { } description }
            && description.Contains("offset 0"));
        release.SetResult();

        await Eventually.Holds(async () => (await HealthOfAsync(host)).Status == HealthStatus.Healthy);
        await test.WaitForCommitAsync(1);
    }

    [Fact]
    public async Task A_retried_record_is_degraded_and_a_member_without_partitions_is_healthy()
    {
        await using var test = new HostedScenario(node);
        await test.ProduceAsync("a1!");

        var owner = await test.StartAsync(static options => options.Properties["client.id"] = "a", test.NoteAsync);
        await test.WaitForSeenAsync(1);
        var standby = await test.StartAsync(static options => options.Properties["client.id"] = "z", test.NoteAsync);

        await Eventually.Holds(async () => (await HealthOfAsync(standby)).Status == HealthStatus.Healthy);
        await Eventually.Holds(async () => await HealthOfAsync(owner) is { Status: HealthStatus.Degraded, Description: { } description }
            && description.Contains("retrying 1 record"));
    }

    [Fact]
    public async Task A_consumer_that_cannot_reach_the_cluster_becomes_unhealthy()
    {
        await using var test = new HostedScenario(node);
        test.Properties["bootstrap.servers"] = $"127.0.0.1:{FreePorts.One()}";

        var host = await test.StartAsync(static options => options.StallTimeout = TimeSpan.FromMilliseconds(50), test.NoteAsync);

        Assert.Equal(HealthStatus.Degraded, (await HealthOfAsync(host)).Status);
        await Eventually.Holds(async () => (await HealthOfAsync(host)).Status == HealthStatus.Unhealthy);
    }

    private sealed class Noting(ConcurrentQueue<string> seen) : IRecordHandler
    {
        public Task HandleAsync(ConsumeResult record, CancellationToken cancellation)
        {
            seen.Enqueue(record.ValueText!);
            return Task.CompletedTask;
        }
    }
}
