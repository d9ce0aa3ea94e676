using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using GroupConfigs = ActorBroker.Model.Configs.GroupConfigs;

namespace ActorBroker.Mirroring.Following;

/// <summary>One pass that copies the settings of a link's groups, such as <c>share.isolation.level</c>.</summary>
internal sealed class MirrorGroupSettings(FollowingSession session, CopiedGroups copied, bool isFinal)
{
    private const int GroupsPerRequest = 100;

    private readonly List<string> warnings = [];

    /// <summary>Returns the warnings.</summary>
    /// <param name="readers">The source's groups with offsets in the mirrored topics.</param>
    /// <param name="sourceGroups">All of the source's groups that the link selects.</param>
    public async Task<List<string>> CopyAsync(
        IReadOnlyList<GroupPositions> readers, IReadOnlyCollection<GroupPositions> sourceGroups, CancellationToken cancellation)
    {
        var connection = await session.Source.ConnectAnyAsync(cancellation).ConfigureAwait(false);
        if (!connection.Versions.Has(ApiKey.ConsumerGroupDescribe))
        {
            return []; // Groups have settings since Kafka 4.0.
        }

        var configured = await ListConfiguredAsync(connection, cancellation).ConfigureAwait(false);
        var groups = readers.Select(static group => group.Id).ToHashSet();
        if (session.Link.Settings.Prefix == "")
        {
            // Settings matter most to a group that has not started yet.
            var started = sourceGroups.Where(static group => group.Offsets.Count > 0).Select(static group => group.Id);
            groups.UnionWith(sourceGroups.Select(static group => group.Id).Concat(configured ?? []).Except(started));
        }

        groups.RemoveWhere(group => configured?.Contains(group) == false);
        groups.UnionWith(copied.Settings.Keys);
        var denied = new List<string>();
        foreach (var chunk in groups.Where(session.Scope.HasGroup).Order(StringComparer.Ordinal).Chunk(GroupsPerRequest))
        {
            foreach (var result in await DescribeAsync(connection, chunk, cancellation).ConfigureAwait(false))
            {
                if (result.ErrorCode == ErrorCode.None)
                {
                    await ApplyAsync(result.ResourceName, OverridesOf(result), cancellation).ConfigureAwait(false);
                }
                else if (result.ErrorCode == ErrorCode.GroupAuthorizationFailed)
                {
                    denied.Add(result.ResourceName);
                }
                else if (result.ErrorCode != ErrorCode.InvalidRequest)
                {
                    throw new KafkaException(result.ErrorCode, $"the settings of group {result.ResourceName} cannot be read");
                }
            }
        }

        // Most consumer groups have no settings, so they cause no permanent warning.
        denied.RemoveAll(group => !isFinal && configured is null && !readers.Any(one => one.IsShare && one.Id == group));
        if (denied is [var first, ..])
        {
            warnings.Add($"The settings of {denied.Count} group(s), such as {first}, are not copied. They include share.isolation.level. "
                + "The link's user needs DescribeConfigs on the groups at the source.");
        }

        return warnings;
    }

    /// <summary>Returns the groups that have settings; null if the source is older than Kafka 4.1, or denies the list.</summary>
    private static async Task<HashSet<string>?> ListConfiguredAsync(BrokerConnection connection, CancellationToken cancellation)
    {
        if (!connection.Versions.Has(ApiKey.ListConfigResources) || connection.Versions.Choose(ApiKey.ListConfigResources) < 1)
        {
            return null;
        }

        var request = new ListConfigResourcesRequest { ResourceTypes = [(sbyte)ConfigResourceType.Group] };
        var response = await connection.SendAsync<ListConfigResourcesResponse>(request, cancellation).ConfigureAwait(false);
        return response.ErrorCode == ErrorCode.None ? [.. response.ConfigResources.Select(static group => group.ResourceName)] : null;
    }

    private static async Task<List<DescribeConfigsResponse.DescribeConfigsResult>> DescribeAsync(
        BrokerConnection connection, string[] groups, CancellationToken cancellation)
    {
        var request = new DescribeConfigsRequest
        {
            Resources = [.. groups.Select(static group => new DescribeConfigsRequest.DescribeConfigsResource
            {
                ResourceType = (sbyte)ConfigResourceType.Group, ResourceName = group, ConfigurationKeys = null,
            })],
        };
        return (await connection.SendAsync<DescribeConfigsResponse>(request, cancellation).ConfigureAwait(false)).Results;
    }

    private Dictionary<string, string> OverridesOf(DescribeConfigsResponse.DescribeConfigsResult group) => group.Configs
        .Where(static config => config is { ConfigSource: (sbyte)ConfigSource.GroupConfig, Value: not null })
        .ToDictionary(
            static config => config.Name,
            config => config is { Name: GroupConfigs.DeadLetterTopic, Value: not "" }
                ? session.Scope.LocalNameOf(config.Value!) ?? config.Value!
                : config.Value!);

    private async Task ApplyAsync(string group, Dictionary<string, string> source, CancellationToken cancellation)
    {
        var local = session.Image.ConfigOf(Metadata.ConfigResource.Group(group));
        var earlier = copied.Settings.GetValueOrDefault(group, []);
        var changes = new List<ConfigChange>();
        foreach (var name in source.Keys.Union(local.Keys).Where(name => source.GetValueOrDefault(name) != local.GetValueOrDefault(name)))
        {
            // With a prefix, both clusters have their own applications, and their groups may share a name.
            var isLocal = local.TryGetValue(name, out var value) && value != earlier.GetValueOrDefault(name);
            if (!isLocal || (source.ContainsKey(name) && session.Link.Settings.Prefix == ""))
            {
                var wanted = source.GetValueOrDefault(name);
                changes.Add(new(name, wanted is null ? ConfigOperation.Delete : ConfigOperation.Set, wanted));
            }
            else if (isFinal)
            {
                warnings.Add($"Group {group} keeps {name}={value}, which differs from the source.");
            }
        }

        var isDone = changes.Count == 0 || await TryChangeAsync(group, changes, cancellation).ConfigureAwait(false);
        var remembered = isDone ? source : source.UnionBy(earlier, static entry => entry.Key).ToDictionary();
        copied.Settings[group] = remembered;
        if (remembered.Count == 0)
        {
            copied.Settings.Remove(group);
        }
    }

    private async Task<bool> TryChangeAsync(string group, List<ConfigChange> changes, CancellationToken cancellation)
    {
        var names = string.Join(", ", changes.Select(static change => change.Name));
        if (await session.LocalAdmin.DescribeGroupsAsync([group], cancellation).ConfigureAwait(false) is [{ Members.Count: > 0 }])
        {
            warnings.Add($"Group {group} has members in this cluster, so these settings are not copied: {names}.");
            return false;
        }

        if (await AlterAsync(group, changes, cancellation).ConfigureAwait(false) is null)
        {
            return true;
        }

        // A value that this cluster rejects must not hold back the others.
        foreach (var change in changes)
        {
            if (await AlterAsync(group, [change], cancellation).ConfigureAwait(false) is { } problem)
            {
                warnings.Add($"Failed to copy {change.Name} of group {group} as {session.Link.Owner}: {problem}");
            }
        }

        return false;
    }

    /// <summary>Returns why the change was rejected; null if it was applied.</summary>
    private async Task<string?> AlterAsync(string group, List<ConfigChange> changes, CancellationToken cancellation)
    {
        var request = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [new(ConfigResourceType.Group, group)] = changes };
        var result = (await session.LocalAdmin.AlterConfigsAsync(request, cancellation: cancellation).ConfigureAwait(false))[0];
        return result.Succeeded ? null
            : result.Error.IsRetriable() ? throw new KafkaException(result.Error, result.Message)
            : result.Message ?? result.Error.Message();
    }
}
