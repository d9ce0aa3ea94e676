using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>A setting made (or, with a null value, removed) on a resource.</summary>
public sealed record ConfigChanged(ConfigResource Resource, string Name, string? Value) : MetadataEvent;

public sealed partial record ClusterImage
{
    public ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>> Configs { get; init; } =
        ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>>.Empty;

    internal BrokerModes Modes => BrokerModes.From(ConfigOf(ConfigResource.AllBrokers));

    /// <summary>The settings made on a resource itself; empty when there are none.</summary>
    public ImmutableSortedDictionary<string, string> ConfigOf(ConfigResource resource) =>
        Configs.GetValueOrDefault(resource, ImmutableSortedDictionary<string, string>.Empty);
}

/// <summary>Settings of topics, brokers and other resources.</summary>
internal static class ConfigEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } = [MetadataEventKind.Of<ConfigChanged>(Apply, Difference)];

    private static ClusterImage Apply(ClusterImage image, ConfigChanged change)
    {
        var before = image.ConfigOf(change.Resource);
        var after = change.Value is { } value ? before.SetItem(change.Name, value) : before.Remove(change.Name);
        return image with
        {
            Configs = after.IsEmpty ? image.Configs.Remove(change.Resource) : image.Configs.SetItem(change.Resource, after),
        };
    }

    private static IEnumerable<MetadataEvent> Difference(ClusterImage before, ClusterImage after)
    {
        var earlier = Carry(before, after);
        foreach (var (resource, settings) in earlier)
        {
            foreach (var name in settings.Keys.Except(after.ConfigOf(resource).Keys))
            {
                yield return new ConfigChanged(resource, name, null);
            }
        }

        foreach (var (resource, settings) in after.Configs)
        {
            var known = earlier.GetValueOrDefault(resource);
            foreach (var (name, value) in settings.Where(setting => known?.GetValueOrDefault(setting.Key) != setting.Value))
            {
                yield return new ConfigChanged(resource, name, value);
            }
        }
    }

    /// <summary>Returns the earlier settings after the events of topics: they go with a deleted topic, and follow a renamed one.</summary>
    private static Dictionary<ConfigResource, ImmutableSortedDictionary<string, string>> Carry(ClusterImage before, ClusterImage after)
    {
        Dictionary<ConfigResource, ImmutableSortedDictionary<string, string>> carried = [];
        foreach (var (resource, settings) in before.Configs)
        {
            if (resource.Type != ConfigResourceType.Topic || before.FindTopic(resource.Name) is not { } topic)
            {
                carried.TryAdd(resource, settings);
            }
            else if (after.FindTopic(topic.Id) is { } now)
            {
                carried[ConfigResource.Topic(now.Name)] = settings;
            }
        }

        return carried;
    }
}
