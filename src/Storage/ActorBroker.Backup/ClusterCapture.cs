using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using HiddenTopicsEntry = ActorBroker.Model.Configs.HiddenTopicsEntry;

namespace ActorBroker.Backup;

/// <summary>Saves the links, quotas and dynamic settings of a cluster, and names everything that the backup lacks.</summary>
internal sealed class ClusterCapture(BatchClient client, ITransferProgress progress)
{
    private readonly List<string> omissions = [];

    /// <summary>Adds the cluster's objects to the manifest of a run whose topics, users and ACLs are complete.</summary>
    /// <param name="copied">The topics of this run.</param>
    /// <param name="isExplicit">Whether the user named the topics. Only what affects those topics is read then.</param>
    public async Task<BackupManifest> AddToAsync(
        BackupManifest manifest, SavedCluster? previous, IReadOnlyCollection<string> copied, bool isExplicit,
        CancellationToken cancellation)
    {
        var inventory = await client.TryReadInventoryAsync(cancellation);
        var visible = (await client.Admin.ListTopicsAsync(cancellation: cancellation))
            .Where(BackupRun.IsCopyable).Select(static topic => topic.Name).ToList();
        var links = await TryAsync("cluster links", "Describe", token => ReadLinksAsync(copied, token), cancellation)
            ?? previous?.Links ?? [];
        var access = await ProbeAccessAsync(cancellation);
        if (access == ErrorCode.ClusterAuthorizationFailed)
        {
            Omit("Groups that the principal may not describe, if there are any, were not backed up. Grant Describe on the cluster.");
        }

        var groups = await TryAsync(
            "group settings", "DescribeConfigs", token => ReadSettingsAsync(ConfigResourceType.Group, token), cancellation);
        var (quotas, others) = (previous?.Quotas, previous?.Settings.Where(static saved => saved.Type != ConfigResourceType.Group));
        if (!isExplicit)
        {
            quotas = await TryAsync("quotas", "DescribeConfigs", token => client.Admin.Quotas.DescribeAsync([], false, token), cancellation)
                ?? quotas;
            others = await TryAsync("broker settings", "DescribeConfigs", ReadClusterSettingsAsync, cancellation) ?? others;
            await FindHiddenTopicsAsync(inventory, visible, access != ErrorCode.SecurityDisabled, cancellation);
            await FindCredentialsAsync(manifest, cancellation);
        }

        var restored = (await new RestoreClient(client).ListAsync(cancellation)).Topics;
        foreach (var topic in restored.Where(topic => topic.IsLoading && copied.Contains(topic.Name)))
        {
            Omit($"Topic {topic.Name} is being restored, so the backup has only a part of it.");
        }

        var secrets = (await BackupEncryption.ReadSecretsAsync(client, cancellation))?.Where(one => copied.Contains(one.Topic)).ToList();
        if (manifest.KeyId is null)
        {
            WarnAboutSecrets(manifest, inventory ?? BatchClient.DefaultInventory, copied, secrets ?? []);
        }

        secrets?.AddRange(previous?.Secrets?.Where(one => !copied.Contains(one.Topic) && manifest.Newest(one.Topic!) is not null) ?? []);

        foreach (var (state, input) in MqttInputs.Of(inventory))
        {
            if (copied.Contains(state) && visible.Contains(input) && !copied.Contains(input))
            {
                progress.Warn($"The backup has the MQTT sessions, but not their waiting messages in topic {input}. Include that topic.");
            }
        }

        var settings = (groups ?? previous?.Settings.Where(static saved => saved.Type == ConfigResourceType.Group) ?? [])
            .Concat(others ?? []);
        var skipped = visible.Except(copied).Order(StringComparer.Ordinal);
        return manifest with
        {
            Cluster = new(links, quotas ?? [], [.. settings], [.. skipped])
            {
                Inventory = inventory ?? previous?.Inventory,
                Secrets = secrets,
            },
            Omissions = [.. manifest.Omissions ?? [], .. omissions],
        };
    }

    /// <summary>Returns a sentence for each copied topic of a link that may have missed tombstones or transaction markers.</summary>
    public static IEnumerable<string> NameMissedTombstones(ClusterLinkDescription link, IReadOnlyCollection<string> copied) =>
        from topic in link.Topics
        let missed = topic.Partitions.Where(static one => one.MissedFromOffset is not null).Select(static one => one.Partition).ToList()
        where missed.Count > 0 && copied.Contains(topic.Name)
        select $"Topic {topic.Name} may have keys that the source of cluster link {link.Name} deleted, because it missed tombstones in "
            + $"partition(s) {string.Join(", ", missed)}. After a restore, the link no longer reports this.";

    private static bool IsDenied(ErrorCode error) => error is ErrorCode.ClusterAuthorizationFailed or ErrorCode.GroupAuthorizationFailed;

    private void WarnAboutSecrets(
        BackupManifest manifest, Inventory inventory, IReadOnlyCollection<string> copied, List<StoredSecrets> secrets)
    {
        foreach (var (owner, topic) in inventory.OwnedTopics().Where(owned => copied.Contains(owned.Topic.Name)))
        {
            // Without a report, the topic may still have the secrets of deleted objects.
            var known = secrets.FindAll(one => one.Topic == topic.Name);
            var isExposed = known is [] ? topic.Secrets is not null : known.Exists(static one => one.KeyId is null);
            if (isExposed && manifest.Newest(topic.Name)!.AllFiles().Any())
            {
                progress.Warn($"The backup contains the secrets of the {owner.Name} service unencrypted, in topic {topic.Name}. "
                    + "Restrict access to it, or set an encryption key.");
            }
        }
    }

    private void Omit(string omission)
    {
        omissions.Add(omission);
        progress.Warn(omission);
    }

    private async Task<T?> TryAsync<T>(
        string what, string permission, Func<CancellationToken, Task<T>> read, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await read(cancellation);
        }
        catch (KafkaException error) when (!error.IsRetriable)
        {
            var reason = IsDenied(error.Error) ? $"the principal needs {permission} on the cluster." : error.Message;
            Omit($"The {what} were not backed up: {reason}");
            return null;
        }
    }

    /// <summary>Returns whether the cluster has no authorizer, or denies Describe on itself. Brokers list all groups otherwise.</summary>
    private async Task<ErrorCode> ProbeAccessAsync(CancellationToken cancellation)
    {
        try
        {
            await client.Admin.Acls.DescribeAsync(AclFilter.Of(new(AclResource.Cluster, "User:*", AclOperation.Describe)), cancellation);
            return ErrorCode.None;
        }
        catch (KafkaException error) when (!error.IsRetriable)
        {
            return error.Error;
        }
    }

    private async Task<IReadOnlyList<SavedLink>> ReadLinksAsync(IReadOnlyCollection<string> copied, CancellationToken cancellation)
    {
        var links = await client.Admin.Links.IsSupportedAsync(cancellation) ? await client.Admin.Links.ListAsync(cancellation) : [];
        foreach (var omission in links.SelectMany(link => NameMissedTombstones(link, copied)))
        {
            Omit(omission);
        }

        return
        [
            .. from link in links
               let mirrors = link.Topics.Where(static topic => topic.State != MirrorStateNames.Writable)
               select new SavedLink(
                   link.Name, link.SourceClusterId, link.Settings,
                   [.. mirrors.Select(static topic => new SavedMirror(topic.Name, topic.SourceName, topic.SourceTopicId))]),
        ];
    }

    private async Task<List<SavedSettings>> ReadClusterSettingsAsync(CancellationToken cancellation)
    {
        var brokers = (await client.Admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => $"{broker.NodeId}");
        var found = await DescribeAsync(ConfigResourceType.Broker, ["", .. brokers], cancellation);
        foreach (var single in found.Where(static saved => saved.Name != ""))
        {
            Omit($"The dynamic settings of {single} were not backed up: {string.Join(", ", single.Values.Keys)}.");
        }

        found.RemoveAll(static saved => saved.Name != "");
        return [.. found, .. await ReadSettingsAsync(ConfigResourceType.ClientMetrics, cancellation)];
    }

    private async Task<List<SavedSettings>> ReadSettingsAsync(ConfigResourceType type, CancellationToken cancellation)
    {
        try
        {
            return await DescribeAsync(type, await client.Admin.ListConfigResourcesAsync(type, cancellation), cancellation);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.UnsupportedVersion)
        {
            return []; // The broker is older than these settings.
        }
    }

    private async Task<List<SavedSettings>> DescribeAsync(
        ConfigResourceType type, IEnumerable<string> names, CancellationToken cancellation)
    {
        var found = new List<SavedSettings>();
        var resources = names.Select(name => new ConfigResource(type, name));
        foreach (var described in await client.Admin.DescribeConfigsAsync(resources, cancellation: cancellation))
        {
            if (described.Error == ErrorCode.GroupAuthorizationFailed)
            {
                Omit($"The settings of group {described.Resource.Name} were not backed up: the principal needs DescribeConfigs on it.");
                continue;
            }

            KafkaException.ThrowIf(described.Error, described.Message);
            var isSecret = SavedSettings.OverridesOf(described).ToLookup(static entry => entry.Value is null);
            var saved = new SavedSettings(
                type, described.Resource.Name, isSecret[false].ToDictionary(static one => one.Name, static one => one.Value!));
            if (isSecret[true].Any())
            {
                var secrets = string.Join(", ", isSecret[true].Select(static one => one.Name));
                Omit($"The secret settings of {saved} were not backed up: {secrets}.");
            }

            found.AddRange(saved.Values.Count > 0 ? [saved] : []);
        }

        return found;
    }

    /// <summary>A wildcard ACL does not cover a privileged topic, so a principal with Read on all topics may not see it.</summary>
    private async Task FindHiddenTopicsAsync(Inventory? inventory, List<string> visible, bool hasAcls, CancellationToken cancellation)
    {
        var hasHidden = await client.TryReadBrokerEntryAsync(HiddenTopicsEntry.Name, cancellation);
        if (hasHidden is not null && !HiddenTopicsEntry.Parse(hasHidden))
        {
            return;
        }

        var owners = (inventory ?? BatchClient.DefaultInventory).OwnedTopics().Where(owned => !visible.Contains(owned.Topic.Name))
            .ToLookup(static owned => owned.Topic.Name, static owned => owned.Owner.Name);
        var described = owners.Count == 0
            ? []
            : await client.Admin.DescribeTopicsAsync(owners.Select(static topic => topic.Key), cancellation);
        foreach (var topic in described.Where(static topic => topic.Error == ErrorCode.TopicAuthorizationFailed))
        {
            Omit($"The state of the {owners[topic.Name].First()} service, if it has any, was not backed up: topic {topic.Name} is hidden "
                + "from the principal. Grant Read and DescribeConfigs on that topic by name.");
        }

        if (hasHidden is not null)
        {
            Omit("The cluster has topics that the principal may not describe. They were not backed up.");
        }
        else if (hasAcls)
        {
            Omit("Topics that the principal may not describe, if there are any, were not backed up. ActorBroker reports whether there "
                + "are to a principal with DescribeConfigs on the cluster.");
        }
    }

    private async Task FindCredentialsAsync(BackupManifest manifest, CancellationToken cancellation)
    {
        var admin = client.Admin;
        if (manifest.Acls is null && await MayHaveAnyAsync(() => admin.Acls.DescribeAsync(new AclFilter(), cancellation)))
        {
            Omit("ACLs were not backed up. Add --acls.");
        }

        if (manifest.Users is null && await MayHaveAnyAsync(() => admin.Users.DescribeAsync(cancellation: cancellation)))
        {
            Omit("SCRAM users were not backed up. Add --users.");
        }

        if (await MayHaveAnyAsync(() => admin.Tokens.DescribeAsync(cancellation: cancellation)))
        {
            Omit("Delegation tokens are not backed up. Create them again after a restore.");
        }

        static async Task<bool> MayHaveAnyAsync<T>(Func<Task<IReadOnlyList<T>>> list)
        {
            try
            {
                return (await list()).Count > 0;
            }
            catch (KafkaException error) when (!error.IsRetriable)
            {
                return IsDenied(error.Error); // Otherwise the feature is disabled.
            }
        }
    }
}
