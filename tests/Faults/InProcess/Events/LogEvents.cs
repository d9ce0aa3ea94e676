namespace ActorBroker.Guarantees.Events;

/// <summary>Events that change what an offset means. An operator attempts them on the stores' topics too.</summary>
internal static class LogEvents
{
    public static async Task RecreateAsync(Scene scene)
    {
        await scene.HoldAsync(flow => flow.Roles == FlowRoles.Store);
        scene.AllowsStops = scene.HasDeletedRecords = true;
        await scene.StepAsync("recreate", async flow =>
        {
            foreach (var deleted in (await scene.Site.Admin.DeleteTopicsAsync(flow.Topics)).Where(result => result.Succeeded))
            {
                await scene.Site.CreateTopicAsync(deleted.Item);
                flow.Partition = 0;
            }
        });
        await scene.SettleAsync();
    }

    /// <summary>The logs lose half of what was not synced, while the readers' positions survive.</summary>
    public static async Task TruncateAsync(Scene scene)
    {
        await scene.HoldAsync(flow => flow.IsSynced);
        scene.AllowsStops = scene.HasDeletedRecords = true;
        await scene.StepAsync("disconnect", flow => flow.DisconnectAsync());
        var node = scene.Site.Entry;
        await node.KillAsync();
        node.LoseUnsyncedTail([.. scene.Flows.SelectMany(flow => flow.Topics)]);
        await node.StartAsync();
        await scene.SettleAsync();
    }

    public static async Task AddPartitionAsync(Scene scene)
    {
        await scene.HoldAsync();
        await scene.StepAsync("add a partition", async flow =>
        {
            var results = await scene.Site.Admin.CreatePartitionsAsync(
                flow.Topics.Select(topic => new NewPartitions(topic, flow.Partition + 2)));
            if (flow.Roles != FlowRoles.Store)
            {
                results[0].ThrowIfFailed();
                flow.Partition++;
                await flow.DisconnectAsync();
            }
            else if (results.Any(result => result.Succeeded))
            {
                flow.Recorder.Report("its topic has got a partition that it does not read");
            }
        });
        await scene.SettleAsync();
    }

    /// <summary>A reader that skips the deleted records must log a warning that names its topic.</summary>
    public static async Task OvertakeAsync(Scene scene)
    {
        await scene.HoldAsync(flow => flow.Roles.HasFlag(FlowRoles.Reader));
        scene.AllowsStops = scene.HasDeletedRecords = true;
        var earlier = scene.Log.Warnings.Count;
        await scene.StepAsync("overtake", async flow =>
        {
            var deleted = flow.OwnsMessages ? [] : flow.Recorder.Missing;
            await scene.Site.Admin.DeleteRecordsAsync(
                flow.Topics.ToDictionary(topic => new TopicPartition(topic, flow.Partition), _ => -1L));
            if (flow.Roles == FlowRoles.Store && await scene.Site.TrySetAsync(ConfigResource.Topic(flow.Topics[^1]), "retention.ms", "1"))
            {
                flow.Recorder.Report("its topic has accepted a retention that deletes waiting messages");
            }

            await flow.SendAsync(Flow.Burst);
            await flow.ResumeAsync();
            await flow.DrainAsync(() => flow.Recorder.WriteOff(
                scene.Log.Warnings.Skip(earlier).Any(text => text.Contains(flow.Name, StringComparison.Ordinal)) ? deleted : []));
        });
    }

    /// <summary>No writer's message has a schema, so none may be stored while its topic requires one.</summary>
    public static async Task RequireSchemasAsync(Scene scene)
    {
        scene.AllowsStops = true;
        await scene.StepAsync("require schemas", async flow =>
        {
            var topic = flow.Topics[0];
            await scene.Site.TrySetAsync(ConfigResource.Topic(topic), "confluent.value.schema.validation", "true");
            await scene.Site.Kafka.SettleAsync();
            var end = await scene.Site.OffsetOfAsync(topic, OffsetSpec.Latest);
            if (await flow.TrySendAsync())
            {
                await flow.DrainAsync();
            }

            if (await scene.Site.OffsetOfAsync(topic, OffsetSpec.Latest) > end)
            {
                flow.Recorder.Report("it has stored a message without a schema");
            }
        });
    }
}
