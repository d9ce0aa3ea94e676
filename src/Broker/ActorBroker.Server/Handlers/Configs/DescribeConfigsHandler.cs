using System.Text;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeConfigs, versions 0 to 4: settings of topics, of groups, of subscriptions to clients' metrics, of this broker and its loggers, with where each comes from (KIP-133), synonyms from 1
/// (KIP-226), types and documentation from 3 (KIP-569). A broker without a name means what was set for all of them at run time. Errors:
/// UNKNOWN_TOPIC_OR_PARTITION, INVALID_REQUEST, also for another broker, whose own settings only itself knows: clients ask it.
/// </summary>
public sealed class DescribeConfigsHandler(Broker broker) : AsyncApiHandler<DescribeConfigsRequest>(DescribeConfigsRequest.MinVersion, DescribeConfigsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.DescribeConfigs, ResourceType.Topic),
        Checks(AclOperation.DescribeConfigs, ResourceType.Group),
        Checks(AclOperation.DescribeConfigs, ResourceType.Cluster),
        Checks(AclOperation.Describe, ResourceType.Topic),
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Cluster),
        Checks(AclOperation.Read, ResourceType.Topic),
    ];

    // An empty list of names means all settings, as null does: so does Kafka.
    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeConfigsRequest request)
    {
        if (request.Resources is [{ ResourceType: (sbyte)ConfigResourceType.Broker, ConfigurationKeys: [LagEntry.Name, var query] } only])
        {
            return new DescribeConfigsResponse { Results = [await DescribeLagAsync(context, only, query).ConfigureAwait(false)] };
        }

        var response = new DescribeConfigsResponse { Results = [.. request.Resources.Select(one => Answer(context, one, request))] };

        // The entry queries other nodes and is large, so a request gets only one, and only for its first resource.
        if (request.Resources is [{ ResourceType: (sbyte)ConfigResourceType.Broker, ConfigurationKeys: [var key] }, ..]
            && (key.StartsWith(NodeSettingsReport.EntryName, StringComparison.Ordinal) || key == SelfReport.ClusterEntryName)
            && response.Results[0].ErrorCode == ErrorCode.None && broker.DescribeNodeSettings is { } describe)
        {
            var (version, hidesNames) = (context.ApiVersion, key == SelfReport.ClusterEntryName && !MaySeeNames(context));
            var reports = await describe(key).ConfigureAwait(false);
            reports = hidesNames ? SelfReport.Format([.. SelfReport.Parse(reports).Select(static one => one.WithoutNames())]) : reports;
            response.Results[0].Configs.Add(ReadOnlyEntry(key, ConfigType.String, Writable(reports, version)));
        }

        // This entry reads from the logs, so the same limit applies.
        if (request.Resources is [{ ResourceType: (sbyte)ConfigResourceType.Broker, ConfigurationKeys: [NodeUsage.EntryName] }]
            && response.Results[0].ErrorCode == ErrorCode.None && broker.DescribeUsage is { } describeUsage)
        {
            var (visible, version) = (VisibilityOf(context), context.ApiVersion);
            var usage = await Task.Run(() => describeUsage(visible).Format()).ConfigureAwait(false);
            response.Results[0].Configs.Add(ReadOnlyEntry(NodeUsage.EntryName, ConfigType.String, Writable(usage, version)));
        }

        return response;
    }

    /// <summary>The same permission lists all partitions with their directories, and all ACLs.</summary>
    private static bool MaySeeNames(RequestContext context) => context.Allows(AclOperation.Describe, Resource.Cluster);

    private static Visibility VisibilityOf(RequestContext context) => new(
        group => context.Allows(AclOperation.Describe, Resource.Group(group)),
        topic => context.Allows(AclOperation.Describe, Resource.Topic(topic)),
        topic => context.Allows(AclOperation.Read, Resource.Topic(topic)));

    /// <summary>Lag needs the permissions of OffsetFetch, and none on the cluster.</summary>
    private async Task<DescribeConfigsResponse.DescribeConfigsResult> DescribeLagAsync(
        RequestContext context, DescribeConfigsRequest.DescribeConfigsResource resource, string text)
    {
        var query = LagEntry.TryParseQuery(text);
        var result = new DescribeConfigsResponse.DescribeConfigsResult
        {
            ResourceType = resource.ResourceType,
            ResourceName = resource.ResourceName,
            ErrorCode = query is null ? ErrorCode.InvalidRequest
                : query.Group is { } group ? context.Check(AclOperation.Describe, Resource.Group(group))
                : ErrorCode.None,
            ErrorMessage = query is null ? $"The key after {LagEntry.Name} is not a valid query." : null,
        };
        if (result.ErrorCode == ErrorCode.None && broker.DescribeLag is { } describe)
        {
            var (visible, version) = (VisibilityOf(context), context.ApiVersion);
            var lag = await Task.Run(() => describe(query!, visible)).ConfigureAwait(false);
            result.Configs.Add(ReadOnlyEntry(LagEntry.Name, ConfigType.String, Writable(LagEntry.Format(lag), version)));
        }

        return result;
    }

    private static DescribeConfigsResponse.DescribeConfigsResourceResult ReadOnlyEntry(string name, ConfigType type, string? value) => new()
    {
        Name = name,
        Value = value,
        ReadOnly = true,
        ConfigSource = (sbyte)ConfigSource.Default,
        ConfigType = (sbyte)type,
    };

    private DescribeConfigsResponse.DescribeConfigsResult Answer(RequestContext context, DescribeConfigsRequest.DescribeConfigsResource resource, DescribeConfigsRequest request)
    {
        var result = new DescribeConfigsResponse.DescribeConfigsResult { ResourceType = resource.ResourceType, ResourceName = resource.ResourceName };
        if (context.Check(AclOperation.DescribeConfigs, ConfigResources.Of(resource.ResourceType, resource.ResourceName)) is var refusal and not ErrorCode.None)
        {
            result.ErrorCode = refusal;
            return result;
        }

        var (error, message, settings) = Find((ConfigResourceType)resource.ResourceType, resource.ResourceName);
        if ((ConfigResourceType)resource.ResourceType == ConfigResourceType.Topic && !context.Connection.IsOwnClient)
        {
            // Our own links and backups skip read-only settings too, and must copy these.
            var isOwned = broker.Cluster.Image.OwnerOf(resource.ResourceName) is not null;
            settings = settings.Select(setting => PortableConfigs.Mark(setting, isOwned));
        }

        result.ErrorCode = error;
        result.ErrorMessage = message;
        result.Configs = [.. settings
            .Where(setting => resource.ConfigurationKeys is not { Count: > 0 } keys || keys.Contains(setting.Name))
            .Select(setting => ToResult(setting, request, context.ApiVersion))];
        if (error == ErrorCode.None && (ConfigResourceType)resource.ResourceType == ConfigResourceType.Broker)
        {
            AddIfRequested(CutLinksEntry.Name, ConfigType.List, () => CutLinksEntry.Format(broker.Cluster.Connectivity.CutLinks));
            AddIfRequested(NodeHealthEntry.Name, ConfigType.List, () => NodeHealthEntry.Format(broker.Cluster.Health));
            AddIfRequested(
                ServiceProblemsEntry.Name, ConfigType.String, () => ServiceProblemsEntry.Format(broker.ServiceProblems?.Invoke() ?? []));
            if (broker.Report is { } report && resource == request.Resources[0])
            {
                AddIfRequested(SelfReport.EntryName, ConfigType.String, () =>
                    Writable(SelfReport.Format([MaySeeNames(context) ? report() : report().WithoutNames()]), context.ApiVersion));
            }

            AddIfRequested(UnsyncedEntry.Name, ConfigType.Boolean, () =>
                ClusterDefaults.IsUnsynced(broker.Live.Current, broker.Cluster.Image) ? "true" : "false");
            AddIfRequested(OpenDoorsEntry.Name, ConfigType.List, () => string.Join(',', OpenDoorsEntry.Find(broker.Options)));
            AddIfRequested(ConfiguredUsersEntry.Name, ConfigType.String, () => ConfiguredUsersEntry.Format(broker.Options));
            AddIfRequested(LimitEntries.Usage, ConfigType.String, () => LimitEntries.FormatUsage(broker.QuotaUsage?.Invoke() ?? []));
            AddIfRequested(NodeResources.EntryName, ConfigType.String, () => broker.Resources?.Invoke().Format() ?? "null");
            AddIfRequested(SecretsReport.EntryName, ConfigType.String, () => broker.DescribeSecrets?.Invoke().Format() ?? "null");
            AddIfRequested(InventoryEntry.Name, ConfigType.String, () => InventoryEntry.Format(Inventory.Of(broker.Live.Current)));
            AddIfRequested(
                Inventory.AuditTopicEntry, ConfigType.String, () => ClusterDefaults.AuditTopic(broker.Options, broker.Cluster.Image) ?? "");
            AddIfRequested(RemoteStoreEntries.Store, ConfigType.String, () => broker.Live.Current.Tiering.Store ?? "");
            AddIfRequested(RemoteStoreEntries.Problems, ConfigType.String, () => ServiceProblemsEntry.Format(broker.RemoteStoreProblems));
            AddIfRequested(
                PartitionTraffic.EntryName, ConfigType.List,
                () => PartitionTraffic.Format(broker.Partitions.All.Select(static partition => partition.RecentTraffic)));
            AddIfRequested(HiddenTopicsEntry.Name, ConfigType.Boolean, () => HiddenTopicsEntry.Format(
                broker.Cluster.Image.VisibleTopics.Any(topic => !context.Allows(AclOperation.Describe, Resource.Topic(topic.Name)))));
        }

        var image = broker.Cluster.Image;
        if ((ConfigResourceType)resource.ResourceType == ConfigResourceType.Topic && image.FindTopic(resource.ResourceName) is { } found)
        {
            AddIfRequested(LostPartitionsEntry.Name, ConfigType.List, () => LostPartitionsEntry.Format(
                from partition in found.Partitions
                let holder = LostPartitions.FindBroker(image, found, partition)
                where holder is not null
                select (partition.Index, holder.Value.Value)));
            AddIfRequested(TombstoneEntry.Name, ConfigType.List, () => string.Join(',',
                from partition in found.Partitions
                let watermark = broker.Partitions.Find(found.Name, partition.Index)?.TombstoneWatermark
                where watermark is not null
                select $"{partition.Index}:{watermark}"));
            AddIfRequested(LimitEntries.Creator, ConfigType.String, () => image.CreatorOf(found.Id) ?? "");
            var isKept = image.IsDeletionProtected(found.Id);
            AddIfRequested(DeletionProtection.Setting, ConfigType.Boolean, () => isKept ? "true" : "false", isListed: isKept);
            if (image.OwnerOf(found.Name) is { } owner)
            {
                AddIfRequested(TopicOwner.Setting, ConfigType.String, () => owner.Text, isListed: true);
                var isProtected = owner.NeedsProtection && !image.IsUnprotected(found.Id);
                AddIfRequested(TopicOwner.ProtectionSetting, ConfigType.Boolean, () => isProtected ? "true" : "false", isListed: true);
            }
        }

        return result;

        void AddIfRequested(string name, ConfigType type, Func<string?> value, bool isListed = false)
        {
            if (resource.ConfigurationKeys is { Count: > 0 } keys ? keys.Contains(name) : isListed)
            {
                result.Configs.Add(ReadOnlyEntry(name, type, value()));
            }
        }
    }

    private (ErrorCode Error, string? Message, IEnumerable<DescribedConfig> Settings) Find(ConfigResourceType type, string name)
    {
        var image = broker.Cluster.Image;
        switch (type)
        {
            case ConfigResourceType.Topic when TopicName.Problem(name) is { } problem:
                return (ErrorCode.InvalidTopicException, $"Topic name is invalid: {problem}", []);
            case ConfigResourceType.Topic when image.FindTopic(name) is null:
                return (ErrorCode.UnknownTopicOrPartition, $"The topic '{name}' does not exist.", []);
            case ConfigResourceType.Topic:
                return (ErrorCode.None, null, broker.Configs.OfTopic(image, name));
            case ConfigResourceType.Broker when name == "":
                return (ErrorCode.None, null, ConfigView.OfAllBrokers(image));
            case ConfigResourceType.Broker when name == broker.NodeId.ToString():
                return (ErrorCode.None, null, broker.Configs.OfThisBroker(image));
            case ConfigResourceType.Broker:
                return (ErrorCode.InvalidRequest, $"Unexpected broker id, expected {broker.NodeId} or empty string, but received {name}", []);
            case ConfigResourceType.ClientMetrics when name == "":
                return (ErrorCode.InvalidRequest, "Client metrics subscription name must not be empty", []);
            case ConfigResourceType.ClientMetrics:
                return (ErrorCode.None, null, ClientMetricsConfigs.Describe(image.ConfigOf(new ConfigResource(type, name))));
            case ConfigResourceType.BrokerLogger when name != broker.NodeId.ToString():
                return (ErrorCode.InvalidRequest, $"Unexpected broker id, expected {broker.NodeId} but received {name}", []);
            case ConfigResourceType.BrokerLogger when broker.LogLevels is { } levels:
                return (ErrorCode.None, null, LoggerConfigs.Describe(levels));
            case ConfigResourceType.Group when name == "":
                return (ErrorCode.InvalidRequest, "Default group resources are not allowed.", []);
            case ConfigResourceType.Group:
                return (ErrorCode.None, null, broker.Configs.OfGroup(image, name));
            default:
                return (ErrorCode.InvalidRequest, $"Unsupported resource type: {(sbyte)type}", []);
        }
    }

    /// <summary>Before version 4, a string has at most 32,767 bytes. A file or an earlier release may have set a longer value.</summary>
    private static string? Writable(string? value, short version) =>
        version >= 4 || Encoding.UTF8.GetByteCount(value ?? "") <= short.MaxValue ? value : null;

    private static DescribeConfigsResponse.DescribeConfigsResourceResult ToResult(DescribedConfig setting, DescribeConfigsRequest request, short version) => new()
    {
        Name = setting.Name,
        Value = setting.IsSensitive ? null : Writable(setting.Value, version),
        ReadOnly = setting.IsReadOnly,
        // From version 1 on the source says it.
        IsDefault = version == 0 && setting.Source is ConfigSource.Default or ConfigSource.StaticBroker,
        ConfigSource = (sbyte)setting.Source,
        IsSensitive = setting.IsSensitive,
        ConfigType = (sbyte)setting.Definition.Type,
        Documentation = request.IncludeDocumentation ? setting.Definition.Documentation : null,
        Synonyms = request.IncludeSynonyms
            ? [.. setting.Synonyms.Select(synonym => new DescribeConfigsResponse.DescribeConfigsSynonym
            {
                Name = synonym.Name,
                Value = setting.IsSensitive ? null : Writable(synonym.Value, version),
                Source = (sbyte)synonym.Source,
            })]
            : [],
    };
}
