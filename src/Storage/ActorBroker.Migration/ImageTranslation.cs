using System.Collections.Immutable;
using System.Net;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Security;

namespace ActorBroker.Migration;

/// <summary>What one program's metadata says, as the other one can use it. What gets lost is noted.</summary>
internal static class ImageTranslation
{
    private const string MetadataVersion = "metadata.version";

    /// <summary>Part of no image: who votes in a quorum knows it.</summary>
    private const string QuorumVersion = "kraft.version";

    public static ClusterImage ToActorBroker(ClusterImage image, List<string> notes)
    {
        notes.AddRange(image.Configs.Where(static resource =>
            resource.Key.Type == ConfigResourceType.Topic
                && resource.Value.GetValueOrDefault(TopicConfigNames.RemoteStorageEnable) == "true")
            .Select(static resource =>
                $"topic {resource.Key.Name}: records that are only in remote storage (remote.storage.enable) are not migrated and "
                + "cannot be read here"));

        // Higher levels stay opt-in, as after an upgrade.
        var metadataLevel = Math.Max(image.Features.GetValueOrDefault(MetadataVersion), MetadataLevel.CordonedDirectories);
        foreach (var (id, acl) in image.Acls.ById.Where(static rule => rule.Value.Host.Contains('/')))
        {
            if (metadataLevel >= MetadataLevel.AclHostRanges)
            {
                image = image with { Acls = image.Acls.Add(id, AclHostSyntax.WithDecimalRange(acl)) };
            }
            else
            {
                notes.Add($"{Describe(acl)}: Kafka before 4.4 matches no client with {acl.Host}, but ActorBroker applies valid ranges");
            }
        }

        return image with
        {
            Features = image.Features.Where(static level => IsChosen(level.Key)).ToImmutableSortedDictionary().SetItem(MetadataVersion, metadataLevel),
            IsFirstReleaseShutOut = true,
        };
    }

    public static ClusterImage ToKafka(ClusterImage image, ExportTarget target, List<string> notes)
    {
        image = WithoutTiering(WithoutLinks(WithoutHistories(image), notes), notes);
        foreach (var (entity, quotas) in image.Quotas)
        {
            foreach (var key in QuotaKey.Limits.Where(key => quotas.ContainsKey(key.Name)))
            {
                notes.Add($"user {(entity.User is QuotaEntity.Default ? "defaults" : entity.User)}: Kafka has no quota {key.Name}");
                image = image with { Quotas = image.Apply(new ClientQuotaChanged(entity, key.Name, null)).Quotas };
            }
        }

        image = WithoutEncryptedSettings(image, notes);
        var configs = image.Configs.Remove(BalancingLedger.Resource);
        foreach (var (resource, settings) in image.Configs.Where(resource => resource.Value.Keys.Any(target.UnknownSettings.Contains)))
        {
            var kept = settings.RemoveRange(target.UnknownSettings);
            configs = kept.IsEmpty ? configs.Remove(resource) : configs.SetItem(resource, kept);
            var owner = $"{resource.Type.ToString().ToLowerInvariant()} {(resource.Name is "" ? "defaults" : resource.Name)}";
            var omitted = settings.Keys.Where(target.UnknownSettings.Contains).GroupBy(ExportTarget.Latest.UnknownSettings.Contains);
            notes.AddRange(omitted.Select(names => names.Key
                ? $"{owner}: Kafka has no {string.Join(", ", names)}"
                : $"{owner}: Kafka {target.Version} has no {string.Join(", ", names)}{UpgradeHint}"));
        }

        foreach (var acl in image.Acls.ById.Values.Where(static acl => acl.Host.Contains('/')))
        {
            var owner = Describe(acl);
            if (IPAddress.TryParse(acl.Host.Split('/')[0], out var address) && address.IsIPv4MappedToIPv6)
            {
                notes.Add($"{owner}: Kafka does not support IPv4-mapped ranges. Replace {acl.Host} with an IPv4 range");
            }
            else if (target.MetadataVersion < MetadataLevel.AclHostRanges)
            {
                notes.Add(
                    $"{owner}: Kafka {target.Version} does not support address ranges, so {acl.Host} matches no client there{UpgradeHint}");
            }
            else if (AclHostSyntax.WithDecimalRange(acl).DecimalRange is var range && range != acl.DecimalRange)
            {
                notes.Add($"{owner}: Kafka reads {acl.Host} as {range}");
            }
        }

        var levels = Feature.All.Where(static feature => feature.Name != QuorumVersion)
            .Except([Feature.MirrorVersion, Feature.TieringVersion, Feature.ServicesVersion])
            .ToImmutableSortedDictionary(static feature => feature.Name, image.LevelOf)
            .SetItem(MetadataVersion, target.MetadataVersion)
            .SetItem(Feature.ShareVersion.Name, ShareLevel(image, target));
        notes.AddRange(levels.Where(level => level.Value < image.Features.GetValueOrDefault(level.Key))
            .Select(level => $"{level.Key} is lowered to {level.Value} for Kafka {target.Version}{UpgradeHint}"));
        return image with { IsFirstReleaseShutOut = false, Configs = configs, Features = levels };
    }

    /// <summary>Kafka would serve a deleted topic under its hidden name.</summary>
    private static ClusterImage WithoutHistories(ClusterImage image) => image.DeletedTopics.FirstOrDefault().History is { } deleted
        ? throw new MigrationException(
            $"the deleted topic {deleted.Last.Name} is retained, which Kafka does not support: start the cluster, and undelete or purge "
            + "each topic of actorbroker topics list --deleted first")
        : image with { Histories = image.Histories.Clear() };

    /// <summary>A mirror that was not switched may have open transactions, and producer ids that Kafka would assign again.</summary>
    private static ClusterImage WithoutLinks(ClusterImage image, List<string> notes)
    {
        if (image.Mirrors.Values.FirstOrDefault(static mirror => mirror.IsReadOnly) is { } active)
        {
            throw new MigrationException(RestoreLink.Owns(active)
                ? $"topic {image.TopicNames[active.Id]} is being restored: start the cluster, and finish or abandon the restore first"
                : $"topic {image.TopicNames[active.Id]} is a mirror, which Kafka does not support: start the cluster, and run "
                    + $"actorbroker links --link {image.ClusterLinks[active.LinkId].Name} with --promote or --failover first");
        }

        notes.AddRange(image.ClusterLinks.Values.Select(static link => $"cluster link {link.Name} is omitted: Kafka has no cluster links"));
        return image with
        {
            ClusterLinks = image.ClusterLinks.Clear(),
            Mirrors = image.Mirrors.Clear(),
            HasDeletedLinks = false,
            ProducerIdFloor = 0,
        };
    }

    /// <summary>Kafka cannot read the remote segments, so exporting a tiered topic would silently lose its older records.</summary>
    private static ClusterImage WithoutTiering(ClusterImage image, List<string> notes)
    {
        if (image.RemoteTopics.Values.FirstOrDefault(static topic => topic.HasFinishedSegments) is { } tiered)
        {
            throw new MigrationException(
                $"topic {tiered.Name} has records in tiered storage, which Kafka cannot read: start the cluster, copy the records that "
                + "you need, and set remote.storage.enable=false,remote.log.delete.on.disable=true on the topic first");
        }

        notes.AddRange(image.RemoteTopics.Values.Select(static topic => $"topic {topic.Name}: objects may remain in tiered storage"));
        return image with { RemoteTopics = image.RemoteTopics.Clear(), RemoteSegmentCount = 0, HasRemovedRemoteTopics = false };
    }

    private static string Describe(Acl acl) => $"ACL of {acl.Principal} on {acl.ResourceType} {acl.ResourceName}";

    private static string UpgradeHint => $" (--kafka-version {ExportTarget.Latest.Version} retains this)";

    /// <summary>ActorBroker writes dead letters from level 1, but Kafka only from level 2.</summary>
    private static short ShareLevel(ClusterImage image, ExportTarget target)
    {
        var level = image.LevelOf(Feature.ShareVersion);
        return level > 0 && image.Configs.Values.Any(static settings => settings.ContainsKey(GroupConfigs.DeadLetterTopic))
            ? target.MaxShareVersion
            : Math.Min(level, target.MaxShareVersion);
    }

    /// <summary>Whether there is more than one level to be at.</summary>
    private static bool IsChosen(string name) => Feature.All.Any(feature => feature.Name == name && feature.MinLevel < feature.MaxLevel);

    private static ClusterImage WithoutEncryptedSettings(ClusterImage image, List<string> notes)
    {
        if (EncryptionLedger.ActiveKeyOf(image) is not null)
        {
            notes.Add("Kafka and its Connect workers cannot read encrypted secrets: first run with the entry none in encryption.keys");
        }

        foreach (var (resource, settings) in image.Configs.Where(static one => one.Key.Type == ConfigResourceType.Broker))
        {
            foreach (var (name, _) in settings.Where(static setting => KeyRing.KeyIdOf(setting.Value) is not null))
            {
                notes.Add($"broker {resource.Name}: the encrypted setting {name} is not migrated");
                image = image with { Configs = image.Apply(new ConfigChanged(resource, name, null)).Configs };
            }
        }

        return image;
    }
}
