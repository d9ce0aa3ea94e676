using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using KafkaException = ActorBroker.Client.KafkaException;
using OffsetSpec = ActorBroker.Client.OffsetSpec;

namespace ActorBroker.Mirroring.Switching;

/// <summary>Takes topics from Promoting to Sealing, on the broker that is elected for their link.</summary>
internal sealed class MirrorPromoter(MirroringContext context, MirrorSurvey survey, LinkFollowing following)
{
    public async Task RunAsync(CancellationToken cancellation)
    {
        // One task per link, so that an unreachable source delays no other link.
        var running = new Dictionary<Guid, Task>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            while (true)
            {
                cancellation.ThrowIfCancellationRequested();
                foreach (var (id, task) in running.Where(static entry => entry.Value.IsCompleted).ToList())
                {
                    running.Remove(id);
                    await task.ConfigureAwait(false);
                }

                var image = context.Cluster.Image;
                foreach (var link in image.ClusterLinks.Values.Where(link => !running.ContainsKey(link.Id) && TopicsOf(link).Count > 0))
                {
                    running.Add(link.Id, PromoteAsync(link, stop.Token));
                }

                // The warnings are outdated once the link is deleted or reversed.
                foreach (var id in survey.PromotionWarnings.Keys.Where(id => image.FindClusterLink(id) is null
                    || image.MirrorsOf(id).All(static mirror => mirror.State == MirrorState.Mirroring)))
                {
                    survey.PromotionWarnings.TryRemove(id, out _);
                }

                var waitMs = running.Count > 0 ? context.Options.RetryBackoffMs : context.Options.SyncIntervalMs;
                await context.WhenImageChangesAsync(image, TimeSpan.FromMilliseconds(waitMs), cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the topics that this broker must promote; none once the link has changed.</summary>
    private List<MirrorView> TopicsOf(ClusterLink link) =>
        context.Cluster.Image is var image && image.FindClusterLink(link.Id) == link && LinkFollowing.NodeOf(image, link) == context.Self
            ? MirrorView.AllOf(image, link).FindAll(static topic => topic.State == MirrorState.Promoting)
            : [];

    private async Task PromoteAsync(ClusterLink link, CancellationToken cancellation)
    {
        using var source = new SourceProbe(context, link);
        var gate = new PromotionGate(context.Options.PromoteQuietMs);
        var start = context.Time.GetTimestamp();
        IReadOnlyList<string> skipped = [];
        while (TopicsOf(link) is { Count: > 0 } topics)
        {
            try
            {
                var status = await survey.GatherAsync(link, cancellation).ConfigureAwait(false);
                var ends = await source.ListOffsetsAsync(topics, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
                var isCaughtUp = !topics.Exists(topic => SwitchRules.Blockers(topic, status.Leaders, ends).Any());
                switch (gate.Observe(ends, isCaughtUp, (long)context.Time.GetElapsedTime(start).TotalMilliseconds))
                {
                    case PromotionStep.CopyOffsets:
                        skipped = await following.ReconcileAsync(link, topics.Select(static topic => topic.Name).ToHashSet(), cancellation)
                            .ConfigureAwait(false);
                        gate.OnOffsetsCopied();
                        break;
                    case PromotionStep.Seal:
                        survey.PromotionWarnings[link.Id] = skipped;
                        var changes = topics.Select(topic => SwitchRules.Seal(topic, isFailover: false, partition => ends[partition]));
                        await context.ApplyAsync(link, changes, cancellation).ConfigureAwait(false);
                        return;
                    default:
                        await BackOffAsync(cancellation).ConfigureAwait(false);
                        break;
                }
            }
            catch (KafkaException error)
            {
                gate = new PromotionGate(context.Options.PromoteQuietMs);
                string[] warnings = [$"The promotion is being retried: {error.Message}"];
                if (!survey.PromotionWarnings.GetValueOrDefault(link.Id, []).SequenceEqual(warnings))
                {
                    survey.PromotionWarnings[link.Id] = warnings;
                    SwitchTrace.Retrying(context.Log, link.Name, error.Message);
                }

                await BackOffAsync(cancellation).ConfigureAwait(false);
            }
        }

        survey.PromotionWarnings.TryRemove(link.Id, out _);
    }

    private Task BackOffAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(context.Options.RetryBackoffMs), context.Time, cancellation);
}
