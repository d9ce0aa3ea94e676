using System.Collections.Frozen;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Auditing;

/// <summary>What requests changed, told by the request and its answer. The APIs that are not here change nothing, or data alone.</summary>
internal static class AuditedChanges
{
    private static readonly FrozenDictionary<ApiKey, Func<IApiRequest, IApiResponse, IEnumerable<AuditedChange>>> Tellers = new[]
    {
        Of<CreateTopicsRequest, CreateTopicsResponse>(static (request, response) => request.ValidateOnly ? [] : response.Topics.Select(static topic =>
            new AuditedChange(
                $"topic {topic.Name}",
                topic.NumPartitions > 0 ? $"{Count(topic.NumPartitions, "partition")}, {Count(topic.ReplicationFactor, "replica")}" : null,
                topic.ErrorCode))),
        Of<DeleteTopicsRequest, DeleteTopicsResponse>(static (_, response) => response.Responses.Select(static topic => new AuditedChange($"topic {topic.Name ?? topic.TopicId.ToString()}", "deleted", topic.ErrorCode))),
        Of<CreatePartitionsRequest, CreatePartitionsResponse>(static (request, response) => request.ValidateOnly ? [] : response.Results.Select(topic =>
            new AuditedChange($"topic {topic.Name}", Count(request.Topics.Find(asked => asked.Name == topic.Name)?.Count, "partition"), topic.ErrorCode))),
        Of<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(static (request, response) => request.Topics.Select(topic =>
            new AuditedChange($"topic {topic.Name}", string.Join("; ", topic.Partitions.Select(static partition => $"{partition.PartitionIndex}: {(partition.Replicas is { } replicas ? string.Join(",", replicas) : "cancelled")}")), ErrorOf(response, topic.Name)))),
        Of<ElectLeadersRequest, ElectLeadersResponse>(static (_, response) => response.ReplicaElectionResults.SelectMany(static topic =>
            topic.PartitionResult.Select(partition => new AuditedChange($"partition {topic.Topic}-{partition.PartitionId}", "leader elected", partition.ErrorCode)))),
        Of<DeleteRecordsRequest, DeleteRecordsResponse>(static (_, response) => response.Topics.SelectMany(static topic =>
            topic.Partitions.Select(partition => new AuditedChange(
                $"partition {topic.Name}-{partition.PartitionIndex}", $"records deleted below {partition.LowWatermark}",
                partition.ErrorCode)
            {
                IsHousekeeping = topic.Name.EndsWith("-repartition", StringComparison.Ordinal),
            }))),
        Of<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(static (request, response) =>
            from pair in request.Markers.Zip(response.Markers)
            from topic in pair.Second.Topics
            from partition in topic.Partitions
            let change = $"transaction of producer {pair.First.ProducerId} {(pair.First.TransactionResult ? "committed" : "aborted")}"
            select new AuditedChange($"partition {topic.Name}-{partition.PartitionIndex}", change, partition.ErrorCode)),
        Of<AlterConfigsRequest, AlterConfigsResponse>(static (request, response) => request.ValidateOnly ? [] : response.Responses.Select(result => new AuditedChange(
            Text(result.ResourceType, result.ResourceName),
            "replaced: " + string.Join(", ", request.Resources.Where(resource => (resource.ResourceType, resource.ResourceName) == (result.ResourceType, result.ResourceName)).SelectMany(static resource => resource.Configs).Select(static config => config.Name)),
            result.ErrorCode))),
        Of<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(static (request, response) => request.ValidateOnly ? [] : response.Responses.Select(result => new AuditedChange(
            Text(result.ResourceType, result.ResourceName),
            string.Join(", ", request.Resources.Where(resource => (resource.ResourceType, resource.ResourceName) == (result.ResourceType, result.ResourceName)).SelectMany(Edits)),
            result.ErrorCode))),
        Of<CreateAclsRequest, CreateAclsResponse>(static (request, response) => request.Creations.Zip(response.Results, static (acl, result) => new AuditedChange("acl", AclText.Of(AclMessages.Read(acl)), result.ErrorCode))),
        Of<DeleteAclsRequest, DeleteAclsResponse>(static (_, response) => response.FilterResults.SelectMany(static result => result.ErrorCode == ErrorCode.None
            ? result.MatchingAcls.Select(static acl => new AuditedChange("acl", $"deleted: {AclText.Of(AclMessages.Read(acl))}", acl.ErrorCode))
            : [new AuditedChange("acl", "deleted", result.ErrorCode)])),
        Of<AlterClientQuotasRequest, AlterClientQuotasResponse>(static (request, response) => request.ValidateOnly ? [] : request.Entries.Zip(response.Entries, static (entry, result) => new AuditedChange(
            "quota of " + string.Join(", ", entry.Entity.Select(static entity => $"{entity.EntityType} {entity.EntityName ?? "<default>"}")),
            string.Join(", ", entry.Ops.Select(static op => op.Remove ? $"{op.Key} removed" : FormattableString.Invariant($"{op.Key}={op.Value}"))),
            result.ErrorCode))),
        Of<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(static (request, response) => response.Results.Select(result =>
            new AuditedChange($"user {result.User}", request.Upsertions.Exists(user => user.Name == result.User) ? "password set" : "password deleted", result.ErrorCode))),
        Of<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(static (_, response) => [new AuditedChange($"delegation token {response.TokenId}", $"created for {response.PrincipalType}:{response.PrincipalName}", response.ErrorCode)]),
        Of<RenewDelegationTokenRequest, RenewDelegationTokenResponse>(static (_, response) => [new AuditedChange("delegation token", "renewed", response.ErrorCode)]),
        Of<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>(static (_, response) => [new AuditedChange("delegation token", "expired", response.ErrorCode)]),
        Of<DeleteGroupsRequest, DeleteGroupsResponse>(static (_, response) => response.Results.Select(static group => new AuditedChange($"group {group.GroupId}", "deleted", group.ErrorCode))),
        Of<OffsetDeleteRequest, OffsetDeleteResponse>(static (request, response) => [new AuditedChange($"group {request.GroupId}", $"offsets deleted: {string.Join(", ", request.Topics.Select(static topic => topic.Name))}", response.ErrorCode)]),
        Of<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(static (request, response) => [new AuditedChange($"group {request.GroupId}", $"offsets set: {string.Join(", ", request.Topics.Select(static topic => topic.TopicName))}", response.ErrorCode)]),
        Of<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(static (request, response) => [new AuditedChange($"group {request.GroupId}", $"offsets deleted: {string.Join(", ", request.Topics.Select(static topic => topic.TopicName))}", response.ErrorCode)]),
        Of<UpdateFeaturesRequest, UpdateFeaturesResponse>(static (request, response) => request.ValidateOnly ? [] : request.FeatureUpdates.Select(update => new AuditedChange($"feature {update.Feature}", $"level {update.MaxVersionLevel}", response.ErrorCode))),
        Of<UnregisterControllerRequest, UnregisterControllerResponse>(static (request, response) =>
            [new AuditedChange($"controller {request.ControllerId}", "unregistered", response.ErrorCode)]),
        Of<UnregisterBrokerRequest, UnregisterBrokerResponse>(static (request, response) => [new AuditedChange($"broker {request.BrokerId}", "unregistered", response.ErrorCode)]),
        Of<AddRaftVoterRequest, AddRaftVoterResponse>(static (request, response) =>
            [new AuditedChange($"controller {request.VoterId}", "added as a voter", response.ErrorCode)]),
        Of<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(static (request, response) =>
            [new AuditedChange($"controller {request.VoterId}", "removed as a voter", response.ErrorCode)]),
        Of<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(static (_, response) => response.Results.SelectMany(static topic =>
            topic.Partitions.Select(partition => new AuditedChange($"replica {topic.TopicName}-{partition.PartitionIndex}", "moved to another directory", partition.ErrorCode)))),
        Of<ClusterLinksRequest, ClusterLinksResponse>(static (_, response) =>
            response.Audit is var (link, change) ? [new AuditedChange($"link {AclText.Short(link)}", change, response.ErrorCode)] : []),
        Of<RestoreTopicRequest, RestoreTopicResponse>(static (_, response) => response.AuditedTopic is { } topic
            ? [new AuditedChange($"topic {AclText.Short(topic)}", "restore requested", response.ErrorCode)]
            : []),
        Of<SteerGroupRequest, SteerGroupResponse>(static (_, response) =>
            response.Audit is var (group, change) ? [new AuditedChange($"group {AclText.Short(group)}", change, response.ErrorCode)] : []),
        Of<DeletedTopicsRequest, DeletedTopicsResponse>(static (_, response) =>
            response.Audit is var (topic, change) ? [new AuditedChange($"topic {AclText.Short(topic)}", change, response.ErrorCode)] : []),
        Of<BackupControlRequest, BackupControlResponse>(static (request, response) =>
            from topic in response.AuditedTopics
            let change = request.Action == BackupAction.Begin ? "restore started" : "restore finished"
            select new AuditedChange($"topic {AclText.Short(topic)}", change, response.ErrorCode)),
    }.ToFrozenDictionary(static teller => teller.Key, static teller => teller.Value);

    /// <summary>Whether the requests of an API change something that is told.</summary>
    public static bool AreMadeBy(ApiKey api) => Tellers.ContainsKey(api);

    /// <summary>What a request changed, without what was refused for lack of rights: that is told as a refusal.</summary>
    public static IEnumerable<AuditedChange> Of(IApiRequest request, IApiResponse response) =>
        Tellers[request.ApiKey](request, response).Where(static change => change.Error is not (ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed or ErrorCode.DelegationTokenAuthorizationFailed));

    private static KeyValuePair<ApiKey, Func<IApiRequest, IApiResponse, IEnumerable<AuditedChange>>> Of<TRequest, TResponse>(Func<TRequest, TResponse, IEnumerable<AuditedChange>> tell)
        where TRequest : IApiRequest, new()
        where TResponse : IApiResponse => new(new TRequest().ApiKey, (request, response) => tell((TRequest)request, (TResponse)response));

    private static string Count(int? count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";

    private static string Text(sbyte type, string name) => $"settings of {((ConfigResourceType)type).ToString().ToLowerInvariant()} {(name.Length == 0 ? "<default>" : name)}";

    /// <summary>Values only where there are no secrets: those of brokers may be passwords.</summary>
    private static IEnumerable<string> Edits(IncrementalAlterConfigsRequest.AlterConfigsResource resource)
    {
        var showsValues = (ConfigResourceType)resource.ResourceType is ConfigResourceType.Topic or ConfigResourceType.Group;
        return resource.Configs.Where(static config => Enum.IsDefined((ConfigOperation)config.ConfigOperation)).Select(config => $"{config.Name} {((ConfigOperation)config.ConfigOperation).ToString().ToLowerInvariant()}{(showsValues && config.Value is { } value ? $" {value}" : "")}");
    }

    private static ErrorCode ErrorOf(AlterPartitionReassignmentsResponse response, string topic) => response.ErrorCode != ErrorCode.None
        ? response.ErrorCode
        : response.Responses.Find(result => result.Name == topic)?.Partitions.Find(static partition => partition.ErrorCode != ErrorCode.None)?.ErrorCode ?? ErrorCode.None;
}
