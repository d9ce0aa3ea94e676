namespace ActorBroker.Guarantees.Events;

/// <summary>Events after which the applications continue on another cluster.</summary>
internal static class CopyEvents
{
    public static async Task RestoreAsync(Scene scene)
    {
        await scene.HoldAsync();
        await scene.Site.RunAsync("backup", "--dir", scene.PathOf("backup"));
        await SwitchAsync(scene, await scene.AddSiteAsync(1), "restore", "--dir", scene.PathOf("backup"));
    }

    /// <summary>Where a message moves between two topics, only the first is mirrored in time.</summary>
    public static async Task FailOverAsync(Scene scene)
    {
        var (source, standby) = (scene.Site, await scene.AddSiteAsync(1));
        await standby.RunAsync("links", "--link", "dr", "--create", "--source", source.Kafka.BootstrapServers, "--topics", ".*");
        await CatchUpAsync(source, standby, []);
        var lagging = scene.Flows.SelectMany(flow => flow.Topics.Skip(1)).ToList();
        foreach (var topic in lagging)
        {
            await standby.RunAsync("links", "--link", "dr", "--pause", "--topic", topic);
        }

        await scene.HoldAsync();
        await CatchUpAsync(source, standby, lagging);
        await scene.StepAsync("exclude what no mirror has", async flow => flow.Recorder.WriteOff(
            flow.Topics is [var first, _] ? flow.Recorder.Missing.Except(Recorder.IdsIn(await standby.ReadAllAsync(first))) : []));

        // Each offset proves another pass of the link, which could have copied the queues' progress.
        var marker = new TopicPartition(scene.Flows[0].Topics[0], 0);
        for (var offset = 1; offset <= 3; offset++)
        {
            await source.Admin.AlterGroupOffsetsAsync(
                "marker", new Dictionary<TopicPartition, OffsetAndMetadata> { [marker] = new(offset) });
            await Eventually.Holds(async () => (await standby.Admin.ListGroupOffsetsAsync("marker")).Any(one => one.Offset == offset));
        }

        await SwitchAsync(scene, standby, "links", "--link", "dr", "--failover", "--yes");
    }

    private static async Task CatchUpAsync(Site source, Site standby, List<string> except)
    {
        var topics = (await source.Admin.ListTopicsAsync()).Select(topic => topic.Name).Except(except);
        foreach (var topic in topics.Where(topic => !topic.Contains("processing_log", StringComparison.Ordinal)))
        {
            var end = await source.OffsetOfAsync(topic, OffsetSpec.Latest);
            await Eventually.Holds(() => standby.Entry.Gateway.FindStatePartition(topic)?.LocalEndOffset >= end, $"{topic} is mirrored");
        }
    }

    private static async Task SwitchAsync(Scene scene, Site next, params string[] command)
    {
        await scene.StepAsync("disconnect", flow => flow.DisconnectAsync());
        await scene.Site.Entry.KillAsync();
        scene.Log.Trace(await next.RunAsync(command));
        scene.Site = next;
        scene.AllowsStops = scene.HasSwitched = true;
        await scene.SettleAsync();
    }
}
