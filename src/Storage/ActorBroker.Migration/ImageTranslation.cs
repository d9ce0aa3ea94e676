using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;

namespace ActorBroker.Migration;

/// <summary>What one program's metadata says, as the other one can use it. What gets lost is noted.</summary>
internal static class ImageTranslation
{
    private const string MetadataVersion = "metadata.version";

    /// <summary>Of Kafka 4.3, the newest that it knows.</summary>
    private const short KafkaMetadataLevel = 30;

    /// <summary>Part of no image: who votes in a quorum knows it.</summary>
    private const string QuorumVersion = "kraft.version";

    /// <summary>Settings of topics and groups that Kafka 4.3 does not have, and that would stop it from reading the others of the same resource.</summary>
    internal static readonly ImmutableHashSet<string> OursAlone =
    [
        TopicConfigNames.FlushMode, TopicConfigNames.DeadLetterQueueGroupEnable, GroupConfigs.DeadLetterTopic, GroupConfigs.DeadLetterCopyRecord,
        GroupConfigs.ShareRedeliveryBackoff, GroupConfigs.ShareRedeliveryBackoffMax, GroupConfigs.SharePartitionMaxDelayedRecords, GroupConfigs.ShareDeliveryTimeHeader,
        GroupConfigs.SharePriorityHeader, GroupConfigs.SharePriorityWindow, GroupConfigs.ShareDuplicateIdHeader, GroupConfigs.ShareDuplicateWindow,
    ];

    /// <exception cref="MigrationException">A feature is at a level that this version does not know.</exception>
    public static ClusterImage ToActorBroker(ClusterImage image, List<string> notes)
    {
        foreach (var (name, level) in image.Features)
        {
            if (Feature.All.FirstOrDefault(feature => feature.Name == name) is { } feature ? level > feature.MaxLevel : level > 0)
            {
                throw new MigrationException($"the cluster has {name} at level {level}, which this version does not know: a newer Kafka than 4.3 has it so");
            }
        }

        notes.AddRange(image.Configs.Where(static resource => resource.Key.Type == ConfigResourceType.Topic && resource.Value.GetValueOrDefault(TopicConfigNames.RemoteStorageEnable) == "true")
            .Select(static resource => $"topic {resource.Key.Name}: records that are only in remote storage (remote.storage.enable) stay there, and nobody reads them here"));
        return image with
        {
            Features = image.Features.Where(static level => IsChosen(level.Key)).ToImmutableSortedDictionary().SetItem(MetadataVersion, Feature.MetadataVersion.MaxLevel),
            IsFirstReleaseShutOut = true,
        };
    }

    public static ClusterImage ToKafka(ClusterImage image, List<string> notes)
    {
        var configs = image.Configs;
        foreach (var (resource, settings) in image.Configs.Where(static resource => resource.Value.Keys.Any(OursAlone.Contains)))
        {
            var kept = settings.RemoveRange(OursAlone);
            configs = kept.IsEmpty ? configs.Remove(resource) : configs.SetItem(resource, kept);
            notes.Add($"{resource.Type.ToString().ToLowerInvariant()} {resource.Name}: Kafka has no {string.Join(", ", settings.Keys.Where(OursAlone.Contains))}");
        }

        notes.AddRange(image.Acls.ById.Values.Where(static acl => acl.Host.Contains('/')).Select(static acl => $"ACL of {acl.Principal} on {acl.ResourceType} {acl.ResourceName}: Kafka knows no ranges of addresses, and {acl.Host} fits nobody there"));
        return image with { IsFirstReleaseShutOut = false, Configs = configs, Features = Feature.All.Where(static feature => feature.Name != QuorumVersion).ToImmutableSortedDictionary(static feature => feature.Name, feature => LevelIn(image, feature)) };
    }

    private static short LevelIn(ClusterImage image, Feature feature) => feature.Name == MetadataVersion ? KafkaMetadataLevel : image.LevelOf(feature);

    /// <summary>Whether there is more than one level to be at.</summary>
    private static bool IsChosen(string name) => Feature.All.Any(feature => feature.Name == name && feature.MinLevel < feature.MaxLevel);
}
