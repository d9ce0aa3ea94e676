using ActorBroker.Diagnosis;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Diagnosis;

public sealed class ControllerClockTests
{
    [Theory]
    [InlineData(-60, 60, null)]
    [InlineData(60, 60, "behind")]
    [InlineData(-60, -60, "ahead of")]
    public async Task A_slow_response_is_not_taken_for_a_wrong_clock(int sentSeconds, int receivedSeconds, string? expected)
    {
        await using var kafka = await TestKafka.StartAsync();
        var health = new ClusterHealth(kafka.Admin, await kafka.Admin.DescribeClusterAsync(), [], []);

        var findings = await health.ControllersAsync(new Readings(sentSeconds, receivedSeconds), default);

        Assert.Equal(expected is null ? 0 : 1, findings.Count);
        Assert.All(findings, finding => Assert.Contains(expected!, finding.What));
    }

    /// <summary>A clock whose successive readings differ from the real time by some seconds.</summary>
    private sealed class Readings(params int[] seconds) : TimeProvider
    {
        private int next;

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(seconds[next++]);
    }
}
