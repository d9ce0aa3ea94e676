using ActorBroker.Model.Services;

namespace ActorBroker.Guarantees.Events;

/// <summary>Events that happen to a node. None of them may lose a message or stop a reader.</summary>
internal static class NodeEvents
{
    /// <summary>Longer than every TTL, session and default retention.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromDays(8);

    /// <summary>How long a clock stays wrong, so that the periodic checks for expiry meet it.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(600);

    public static async Task MoveLeadersAsync(Scene scene)
    {
        var first = scene.PickNode();
        await scene.UnderLoadAsync("move the leaders", async () =>
        {
            await scene.Site.LeadAllAsync(first.Id);
            await scene.Site.LeadAllAsync(scene.NodeAfter(first).Id);
        });
        await scene.SettleAsync();
    }

    /// <summary>Both replicas crash, and the leader returns first. It has every message, but cannot know that they are committed.</summary>
    public static async Task LoseHighWatermarkAsync(Scene scene)
    {
        var site = scene.Site;
        var leader = scene.NodeAfter(site.Entry);
        var follower = scene.NodeAfter(leader);
        var topics = scene.Flows.Where(flow => flow.Stall is null).SelectMany(flow => flow.Topics).ToHashSet();
        await site.PlaceAsync(topics.Contains, [leader.Id, follower.Id]);
        await scene.HoldAsync();
        await Task.WhenAll(leader.KillAsync(), follower.KillAsync());
        await leader.StartAsync();
        await Eventually.Holds(async () =>
        {
            await Task.Delay(Flow.Backoff);
            return (await site.Admin.ListTopicsAsync(includeInternal: true)).SelectMany(topic => topic.Partitions)
                .All(partition => partition.Leader > 0 && partition.Leader != follower.Id);
        });

        // The leader first waits to compare its logs with the follower's, and answers nothing at all meanwhile.
        await Eventually.Holds(() => topics.All(topic => IsServing(leader, topic)), "the leader serves");
        using (var held = new CancellationTokenSource(TimeSpan.FromSeconds(3)))
        {
            await scene.StepAsync("count", async flow =>
            {
                await flow.ResumeAsync();
                for (; !held.IsCancellationRequested; await Task.Delay(Flow.Backoff))
                {
                    await flow.ProbeAsync(held.Token);
                }
            });
        }

        await follower.StartAsync();
        await site.LeadAllAsync(leader.Id);
        await scene.SettleAsync();
    }

    public static async Task PauseAsync(Scene scene)
    {
        var (site, node) = (scene.Site, scene.NodeAfter(scene.Site.Entry));
        await site.LeadAllAsync(node.Id);
        await scene.UnderLoadAsync("pause a node", async () =>
        {
            var pause = site.Kafka.Faults.Pause(node.Id);
            await Eventually.Holds(() => site.Entry.Gateway.FindStatePartition(scene.Flows[0].Topics[0])?.Leader != node.Id);
            await Task.Delay(scene.Random.Next(1000));
            pause.Stop();
        });
        await scene.SettleAsync();
    }

    public static async Task CrashAsync(Scene scene)
    {
        var node = scene.NodeAfter(scene.Site.Entry);
        await scene.Site.LeadAllAsync(node.Id);
        await scene.UnderLoadAsync("crash", async () =>
        {
            await Task.Delay(scene.Random.Next(200));
            await node.KillAsync();
            await node.StartAsync();
        });
        await scene.SettleAsync();
    }

    /// <summary>A clock that is ahead would expire the backlog. One that is behind would stamp messages that expire afterwards.</summary>
    public static async Task SkewClockAsync(Scene scene)
    {
        var (site, node) = (scene.Site, scene.Site.Entry.Id);
        await site.LeadAllAsync(node);
        await scene.HoldAsync();
        await site.UntilClocksAreCheckedAsync();
        foreach (var skew in (TimeSpan[])[Skew, -Skew])
        {
            site.SkewClock(node, skew);
            await scene.StepAsync($"write with a skew of {skew}", flow => flow.SendAsync(Flow.Burst));
            await Task.Delay(SweepInterval);
        }

        site.SkewClock(node, TimeSpan.Zero);
        await scene.SettleAsync();
    }

    /// <summary>No two clocks agree, so the restarted node cannot learn that its own is wrong.</summary>
    public static async Task RestartWithWrongClockAsync(Scene scene)
    {
        var site = scene.Site;
        var node = scene.NodeAfter(site.Entry);
        await scene.HoldAsync();
        await site.UntilClocksAreCheckedAsync();
        site.SkewClock(site.Entry.Id, -Skew);
        await node.KillAsync();
        site.SkewClock(node.Id, Skew);
        await node.StartAsync();
        await site.LeadAllAsync(node.Id);
        await scene.StepAsync("count", flow => flow.ProbeAsync(CancellationToken.None));
        await scene.StepAsync("write", flow => flow.SendAsync(flow.Roles == FlowRoles.Store ? 0 : Flow.Burst));
        await Task.Delay(SweepInterval);
        site.SkewClock(site.Entry.Id, TimeSpan.Zero);
        site.SkewClock(node.Id, TimeSpan.Zero);
        await scene.SettleAsync();
    }

    public static async Task FillDiskAsync(Scene scene)
    {
        await scene.HoldAsync();
        await scene.StepAsync("resume", flow => flow.ResumeAsync());
        var full = scene.Site.Kafka.Faults.FillDisk(scene.PickNode().Id);
        await scene.UnderLoadAsync("fill a disk", async () =>
        {
            await Task.Delay(scene.Random.Next(500, 1500));
            full.Stop();
        });
        await scene.SettleAsync();
    }

    private static bool IsServing(TestNode node, string topic)
    {
        using var log = ((IQueueGateway)node.Gateway).OpenLog(topic);
        return log is not null;
    }
}
