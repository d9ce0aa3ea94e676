using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>Finds missing output topics at the start, without creating any. Dynamic sinks are not known until they are written.</summary>
internal static class SinkCheck
{
    private const string AutoCreate = "auto.create.topics.enable";

    public static async Task RunAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        var sinks = instance.Topology.Subtopologies.SelectMany(static part => part.SinkTopics)
            .Where(static topic => !topic.IsInternal).Select(static topic => topic.Name).Distinct().ToList();
        var missing = instance.Options.DeadLetterTopic is { } deadLetters ? [.. sinks.Union([deadLetters])] : sinks;
        bool? isCreated = null;
        for (var attempt = 1; missing.Count > 0 && attempt <= StartupCheck.MaxLookups; attempt++)
        {
            if (attempt > 1)
            {
                await Task.Delay(instance.Settings.Common.RetryPause(attempt - 1), cancellation).ConfigureAwait(false);
            }

            var topics = await instance.Topics.Admin.DescribeTopicsAsync(missing, cancellation).ConfigureAwait(false);
            missing = [.. topics.Where(static topic => topic.Error == ErrorCode.UnknownTopicOrPartition).Select(static one => one.Name)];
            if (attempt == 1 && missing.Count > 0)
            {
                isCreated = await IsCreatedAsync(instance, cancellation).ConfigureAwait(false);
                missing = isCreated == true ? [] : missing;
            }
        }

        if (isCreated == false && missing.FindAll(sinks.Contains) is [_, ..] required)
        {
            throw new StreamsException(
                $"These sink topics do not exist, and automatic topic creation is off: {string.Join(", ", required)}. Create them first.");
        }

        if (missing.Count > 0)
        {
            StreamGroupTrace.MissingOutputTopics(instance.Log, instance.Options.ApplicationId, string.Join(", ", missing));
        }
    }

    /// <summary>Returns whether the first write creates a topic; null if the cluster does not reveal that to this client.</summary>
    private static async Task<bool?> IsCreatedAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        if (!instance.Settings.Common.AllowAutoCreateTopics)
        {
            return false;
        }

        try
        {
            var broker = ConfigResource.Broker(instance.Topics.Cluster.Snapshot.Brokers.Keys.FirstOrDefault());
            var found = await instance.Topics.Admin.DescribeConfigsAsync([broker], [AutoCreate], false, cancellation).ConfigureAwait(false);
            var entry = found.SelectMany(static resource => resource.Entries).FirstOrDefault(static entry => entry.Name == AutoCreate);
            return bool.TryParse(entry?.Value, out var isEnabled) ? isEnabled : null;
        }
        catch (KafkaException)
        {
            return null;
        }
    }
}
