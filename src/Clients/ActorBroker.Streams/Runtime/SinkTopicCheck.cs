using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>
/// Warns of missing output topics at the start, without creating any. They are not an error yet, because a topic may be created
/// before its first record, or never be written. Dynamic sinks are not known until they are written.
/// </summary>
internal static class SinkTopicCheck
{
    private const string AutoCreate = "auto.create.topics.enable";
    private const int ConfigTimeoutMs = 3000;

    public static async Task RunAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        var sinks = instance.Topology.Subtopologies.SelectMany(static part => part.SinkTopics)
            .Where(static topic => !topic.IsInternal).Select(static topic => topic.Name).Distinct().ToList();
        var missing = instance.Options.DeadLetterTopic is { } deadLetters ? [.. sinks.Union([deadLetters])] : sinks;
        for (var attempt = 1; missing.Count > 0 && attempt <= StartupCheck.MaxLookups; attempt++)
        {
            if (attempt > 1)
            {
                await Task.Delay(instance.Settings.Common.RetryPause(attempt - 1), cancellation).ConfigureAwait(false);
            }

            var topics = await instance.Topics.Admin.DescribeTopicsAsync(missing, cancellation).ConfigureAwait(false);
            missing = [.. topics.Where(static topic => topic.Error == ErrorCode.UnknownTopicOrPartition).Select(static one => one.Name)];
            if (attempt == 1 && missing.Count > 0 && await IsCreatedAsync(instance, cancellation).ConfigureAwait(false))
            {
                return;
            }
        }

        if (missing.Count > 0)
        {
            StreamGroupTrace.MissingOutputTopics(instance.Log, instance.Options.ApplicationId, string.Join(", ", missing));
        }
    }

    /// <summary>Returns whether the first write is known to create a topic. A cluster may not reveal that to this client.</summary>
    private static async Task<bool> IsCreatedAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        if (!instance.Settings.Common.AllowAutoCreateTopics)
        {
            return false;
        }

        // The chosen broker may be down, and a warning is not worth delaying the start.
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ConfigTimeoutMs);
        try
        {
            var broker = ConfigResource.Broker(instance.Topics.Cluster.Snapshot.Brokers.Keys.FirstOrDefault());
            var found = await instance.Topics.Admin.DescribeConfigsAsync([broker], [AutoCreate], false, limit.Token).ConfigureAwait(false);
            var entry = found.SelectMany(static resource => resource.Entries).FirstOrDefault(static entry => entry.Name == AutoCreate);
            return bool.TryParse(entry?.Value, out var isEnabled) && isEnabled;
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
