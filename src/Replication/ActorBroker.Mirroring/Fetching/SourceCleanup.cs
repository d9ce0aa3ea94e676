using System.Collections.Concurrent;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Mirroring.Source;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ClusterLink = ActorBroker.Metadata.ClusterLink;
using N = ActorBroker.Model.Configs.TopicConfigNames;
using TopicConfig = ActorBroker.Model.Configs.TopicConfig;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>The settings that decide which records a topic's cleaner may remove.</summary>
internal sealed record CleanupSettings(bool IsCompacted, long DeleteRetentionMs, long MinCompactionLagMs)
{
    /// <summary>Returns whether a mirror with these local settings removes only what the source may remove.</summary>
    public bool Permits(TopicConfig mirror) =>
        IsCompacted && mirror.DeleteRetentionMs >= DeleteRetentionMs && mirror.MinCompactionLagMs >= MinCompactionLagMs;
}

/// <summary>Reads the current cleanup settings of a link's source topics, which the mirrors receive only later. Thread-safe.</summary>
internal sealed class SourceCleanup(MirroringContext context, ClusterLink link) : IDisposable
{
    private readonly Lazy<ClusterClient> source = new(() => new(
        SourceClientOptions.For(
            link.Name, link.Settings, context.Options with { RequestTimeoutMs = context.Options.StatusTimeoutMs }, context.Keys),
        autoCreateTopics: false));

    private readonly ConcurrentDictionary<string, (long ReadAt, CleanupSettings? Settings)> recent = new();

    /// <summary>Returns the settings by source topic name, without the topics that the source does not describe.</summary>
    /// <exception cref="KafkaException">The source is unavailable.</exception>
    public async Task<Dictionary<string, CleanupSettings>> LoadAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        var request = new DescribeConfigsRequest
        {
            Resources = [.. topics.Select(static topic => new DescribeConfigsRequest.DescribeConfigsResource
            {
                ResourceType = (sbyte)ConfigResourceType.Topic,
                ResourceName = topic,
                ConfigurationKeys = [N.CleanupPolicy, N.DeleteRetentionMs, N.MinCompactionLagMs],
            })],
        };

        // The client learns the brokers from this, so that the link outlives its bootstrap servers.
        if (source.Value.Snapshot.Brokers.Count == 0)
        {
            await source.Value.RetryAsync(source.Value.RefreshAsync, cancellation).ConfigureAwait(false);
        }

        var response = await source.Value.AtAnyAsync<DescribeConfigsResponse>(request, cancellation).ConfigureAwait(false);
        return response.Results.Where(static result => result.ErrorCode == ErrorCode.None).ToDictionary(
            static result => result.ResourceName,
            static result => Parse(name => result.Configs.Find(config => config.Name == name)?.Value ?? ""));
    }

    /// <summary>Returns a topic's settings from the last sync interval; null if the source does not describe the topic.</summary>
    /// <exception cref="KafkaException">The source is unavailable.</exception>
    public async Task<CleanupSettings?> FindRecentAsync(string topic)
    {
        if (!recent.TryGetValue(topic, out var known)
            || context.Time.GetElapsedTime(known.ReadAt).TotalMilliseconds >= context.Options.SyncIntervalMs)
        {
            var now = context.Time.GetTimestamp();
            var settings = await LoadAsync([topic], CancellationToken.None).ConfigureAwait(false);
            recent[topic] = known = (now, settings.GetValueOrDefault(topic));
        }

        return known.Settings;
    }

    public void Dispose()
    {
        if (source.IsValueCreated)
        {
            source.Value.Dispose();
        }
    }

    private static CleanupSettings Parse(Func<string, string> valueOf)
    {
        var isCompacted = valueOf(N.CleanupPolicy).Contains("compact", StringComparison.Ordinal);
        return new(isCompacted, Number(N.DeleteRetentionMs), Number(N.MinCompactionLagMs));

        long Number(string name) => long.TryParse(valueOf(name), CultureInfo.InvariantCulture, out var value) ? value : 0;
    }
}
