using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using TopicConfigNames = ActorBroker.Model.Configs.TopicConfigNames;

namespace ActorBroker.Balancing;

/// <summary>A partition whose replicas are being copied.</summary>
internal sealed record ThrottledCopy(TopicPartition Partition, IEnumerable<int> Sources, IEnumerable<int> Targets);

/// <summary>Limits an operation's copies with the replication throttle (KIP-73), and afterwards restores the earlier settings.</summary>
/// <remarks>
/// Only the copies in progress are listed, so other replicas catch up at full speed. In each list, <see cref="Separator"/> follows the
/// operator's entries and precedes the operation's. A later command can therefore remove what a killed one left behind.
/// </remarks>
internal sealed class BalanceThrottle(KafkaAdmin admin, long? bytesPerSecond)
{
    /// <summary>A replica of a partition that cannot exist.</summary>
    private const string Separator = "2147483647:0";

    private static readonly string[] Lists = [TopicConfigNames.LeaderThrottledReplicas, TopicConfigNames.FollowerThrottledReplicas];
    private static readonly string[] Rates = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];

    /// <summary>The earlier values of the settings that may have been changed; null for a setting that was not set.</summary>
    private readonly Dictionary<(ConfigResource Resource, string Name), string?> earlier = [];
    private readonly Dictionary<(ConfigResource Resource, string Name), string?> written = [];

    /// <summary>Removes the limit of a command that was killed.</summary>
    public static async Task RemoveAbandonedAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var abandoned = new BalanceThrottle(admin, null);
        await abandoned.AdoptAsync(cancellation);
        await abandoned.RemoveAsync(cancellation);
    }

    /// <summary>Takes over the settings of a command that was killed. The rates that it replaced are unknown.</summary>
    public async Task AdoptAsync(CancellationToken cancellation)
    {
        var topics = (await admin.ListTopicsAsync(includeInternal: true, cancellation))
            .Select(static one => ConfigResource.Topic(one.Name));
        foreach (var (key, value) in await ReadAsync(topics, Lists, cancellation))
        {
            if (value?.Contains(Separator, StringComparison.Ordinal) == true)
            {
                earlier[key] = OperatorsEntries(value);
            }
        }

        foreach (var broker in earlier.Count == 0 ? [] : await LiveBrokersAsync(cancellation))
        {
            Array.ForEach(Rates, name => earlier[(broker, name)] = null);
        }
    }

    /// <summary>Fails if the caller may not change the settings of the topics, before anything has changed.</summary>
    public async Task CheckPermissionAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        var changes = topics.Distinct().Select(ConfigResource.Topic).Append(new ConfigResource(ConfigResourceType.Broker, "")).ToDictionary(
            static resource => resource,
            static IReadOnlyList<ConfigChange> (resource) =>
                [new(resource.Type == ConfigResourceType.Topic ? Lists[0] : Rates[0], ConfigOperation.Delete)]);
        var results = bytesPerSecond is null ? [] : await admin.AlterConfigsAsync(changes, validateOnly: true, cancellation);
        if (results.FirstOrDefault(static one => one.Error is ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed) is
            { Error: not ErrorCode.None } denied)
        {
            var subject = denied.Item.Name == "" ? "the cluster" : $"topic {denied.Item.Name}";
            throw new BalanceException($"A throttle requires AlterConfigs on {subject}. Nothing was changed.");
        }
    }

    /// <summary>Throttles exactly the given copies. Call it before they start. It can be repeated after a failure.</summary>
    public async Task ApplyAsync(IReadOnlyList<ThrottledCopy> copies, CancellationToken cancellation)
    {
        if (bytesPerSecond is not { } rate || copies.Count == 0)
        {
            return;
        }

        var (byTopic, brokers) = (copies.ToLookup(static copy => copy.Partition.Topic), await LiveBrokersAsync(cancellation));
        await RememberAsync(byTopic.Select(static topic => ConfigResource.Topic(topic.Key)), Lists, cancellation);
        await RememberAsync(brokers, Rates, cancellation);
        await WriteAsync(earlier.Keys.Where(static key => Lists.Contains(key.Name)), key => ListOf(key, byTopic[key.Resource.Name]));
        await WriteAsync(earlier.Keys.Where(key => brokers.Contains(key.Resource)), _ => rate.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Restores the settings. A broker that is down keeps its rates, which limit nothing without the lists.</summary>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        if (earlier.Count > 0)
        {
            await WriteAsync(earlier.Keys.Where(static key => Lists.Contains(key.Name)), key => earlier[key]);
            var brokers = await LiveBrokersAsync(cancellation);
            await WriteAsync(earlier.Keys.Where(key => brokers.Contains(key.Resource)), key => earlier[key]);
        }
    }

    private static string? OperatorsEntries(string? list) => list?.Split(Separator)[0].Trim(',', ' ') is { Length: > 0 } own ? own : null;

    private string? ListOf((ConfigResource Resource, string Name) key, IEnumerable<ThrottledCopy> copies)
    {
        var entries = copies.SelectMany(
            copy => key.Name == Lists[0] ? copy.Sources : copy.Targets, static (copy, broker) => $"{copy.Partition.Partition}:{broker}");
        var own = earlier[key];
        return own == "*" || !entries.Any() ? own : string.Join(',', (own?.Split(',') ?? []).Append(Separator).Union(entries.Order()));
    }

    private async Task<List<ConfigResource>> LiveBrokersAsync(CancellationToken cancellation) =>
        [.. (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => ConfigResource.Broker(broker.NodeId))];

    private async Task RememberAsync(IEnumerable<ConfigResource> resources, string[] names, CancellationToken cancellation)
    {
        var unknown = resources.Where(resource => !Array.TrueForAll(names, name => earlier.ContainsKey((resource, name))));
        foreach (var (key, value) in await ReadAsync(unknown, names, cancellation))
        {
            earlier.TryAdd(key, names == Lists ? OperatorsEntries(value) : value);
        }
    }

    /// <summary>Returns the values that the resources set themselves.</summary>
    private async Task<IEnumerable<((ConfigResource, string) Key, string? Value)>> ReadAsync(
        IEnumerable<ConfigResource> resources, string[] names, CancellationToken cancellation) =>
        from described in await admin.DescribeConfigsAsync(resources, names, cancellation: cancellation)
        from name in names
        let entry = described.Entries.FirstOrDefault(entry => entry.Name == name)
        select ((described.Resource, name),
            entry is { Source: ConfigSource.TopicConfig or ConfigSource.DynamicBrokerConfig } ? entry.Value : null);

    /// <summary>Cannot be cancelled, so that no change arrives after the removal.</summary>
    private async Task WriteAsync(
        IEnumerable<(ConfigResource Resource, string Name)> keys, Func<(ConfigResource Resource, string Name), string?> valueOf)
    {
        var changes = keys.Select(key => (Key: key, Value: valueOf(key)))
            .Where(change => !written.TryGetValue(change.Key, out var current) || current != change.Value).ToList();
        changes.ForEach(change => written.Remove(change.Key));
        var byResource = changes.GroupBy(static change => change.Key.Resource).ToDictionary(
            static group => group.Key,
            static IReadOnlyList<ConfigChange> (group) => [.. group.Select(static change =>
                new ConfigChange(change.Key.Name, change.Value is null ? ConfigOperation.Delete : ConfigOperation.Set, change.Value))]);
        foreach (var result in await admin.AlterConfigsAsync(byResource, cancellation: CancellationToken.None))
        {
            if (result.Error != ErrorCode.UnknownTopicOrPartition)
            {
                KafkaException.ThrowIf(result.Error, $"Failed to change the throttle of {result.Item.Name}: {result.Message}");
            }
        }

        changes.ForEach(change => written[change.Key] = change.Value);
    }
}
