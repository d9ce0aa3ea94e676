using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Tests.Access;

/// <summary>What every handler says about itself, found in the assembly, so that a new one cannot be forgotten.</summary>
public sealed class DeclaredNeedsTests
{
    /// <summary>Rights of Kafka's table that no request served here can need.</summary>
    private static readonly (ApiKey Api, AclOperation Operation, ResourceType Type)[] NotNeeded =
    [
        (ApiKey.InitProducerId, AclOperation.TwoPhaseCommit, ResourceType.TransactionalId), // from version 6
        (ApiKey.DescribeCluster, AclOperation.Alter, ResourceType.Cluster), // on Kafka's controllers
        (ApiKey.IncrementalAlterConfigs, AclOperation.ClusterAction, ResourceType.Cluster), // on Kafka's controllers
    ];

    /// <summary>The permissions of the APIs and entries that Kafka does not have.</summary>
    private static readonly (ApiKey Api, AclOperation Operation, ResourceType Type)[] OfPrivateApis =
    [
        (ApiKey.DescribeConfigs, AclOperation.Describe, ResourceType.Topic), // for actorbroker.hidden.topics
        (ApiKey.DescribeConfigs, AclOperation.Describe, ResourceType.Group), // for lag
        (ApiKey.DescribeConfigs, AclOperation.Read, ResourceType.Topic), // for hot keys
        (ApiKey.DescribeConfigs, AclOperation.Describe, ResourceType.Cluster), // for the names in the nodes' reports
        (ClusterLinksApi.Key, AclOperation.Describe, ResourceType.Cluster),
        (ClusterLinksApi.Key, AclOperation.Alter, ResourceType.Cluster),
        (ClusterLinksApi.Key, AclOperation.Describe, ResourceType.Topic),
        (ClusterLinksApi.Key, AclOperation.Read, ResourceType.Topic),
        (ClusterLinksApi.Key, AclOperation.Delete, ResourceType.Topic),
        (RestoreTopicApi.Key, AclOperation.Alter, ResourceType.Cluster),
        (RestoreTopicApi.Key, AclOperation.Create, ResourceType.Cluster),
        (RestoreTopicApi.Key, AclOperation.Create, ResourceType.Topic),
        (BackupApis.ControlKey, AclOperation.Describe, ResourceType.Cluster),
        (BackupApis.ControlKey, AclOperation.Alter, ResourceType.Cluster),
        (BackupApis.ControlKey, AclOperation.Create, ResourceType.Cluster),
        (BackupApis.ControlKey, AclOperation.Create, ResourceType.Topic),
        (BackupApis.ControlKey, AclOperation.Describe, ResourceType.Topic),
        (BackupApis.ControlKey, AclOperation.Write, ResourceType.Topic),
        (BackupApis.BatchesKey, AclOperation.Alter, ResourceType.Cluster),
        (BackupApis.BatchesKey, AclOperation.Write, ResourceType.Topic),
        (SteerGroupApi.Key, AclOperation.AlterConfigs, ResourceType.Group),
        (SteerGroupApi.Key, AclOperation.Describe, ResourceType.Group),
        (SteerGroupApi.Key, AclOperation.Describe, ResourceType.Topic),
        (SteerGroupApi.Key, AclOperation.Read, ResourceType.Topic),
        (SteerGroupApi.Key, AclOperation.Write, ResourceType.Topic),
        (DeletedTopicsApi.Key, AclOperation.Alter, ResourceType.Cluster),
        (DeletedTopicsApi.Key, AclOperation.Delete, ResourceType.Cluster),
        (DeletedTopicsApi.Key, AclOperation.Delete, ResourceType.Topic),
    ];

    private static readonly IApiHandler[] Handlers =
        [.. typeof(IApiHandler).Assembly.GetTypes()
            .Where(type => type is { IsAbstract: false, IsInterface: false } && type.IsAssignableTo(typeof(IApiHandler)))
            .Select(type => (IApiHandler)Activator.CreateInstance(type, new object?[type.GetConstructors()[0].GetParameters().Length])!)];

    [KafkaFacts]
    [Trait("Category", "Peer")]
    public void Every_handler_declares_the_rights_that_Kafka_demands()
    {
        var kafkas = KafkaFactsAttribute.Rows("acl.tsv")
            .Where(row => row[0] != "*" && row[3].Length > 0)
            .Select(row => (Api: (ApiKey)short.Parse(row[0]), Operation: Parse<AclOperation>(row[3]), Type: Parse<ResourceType>(row[4])))
            .Append((Api: ApiKey.StreamsGroupTopologyDescriptionUpdate, Operation: AclOperation.Read, Type: ResourceType.Group))
            .Append((Api: ApiKey.UnregisterController, Operation: AclOperation.Alter, Type: ResourceType.Cluster))
            .Concat(OfPrivateApis)
            .Except(NotNeeded)
            .ToLookup(row => row.Api, row => (row.Operation, row.Type));

        Assert.True(Handlers.Length > 30);
        Assert.All(Handlers, handler => Assert.Equal(
            kafkas[handler.ApiKey].Distinct().Order(),
            handler.Needs.Select(need => (need.Operation, need.Type)).Order()));
    }

    [Fact]
    public void Every_answer_has_a_place_for_the_throttle_time_but_those_that_Kafka_never_throttles() =>
        Assert.Equal(
            [
                ApiKey.SaslHandshake, ApiKey.WriteTxnMarkers, ApiKey.SaslAuthenticate, ApiKey.DescribeQuorum, ApiKey.InitializeShareGroupState, ApiKey.ReadShareGroupState, ApiKey.WriteShareGroupState, ApiKey.DeleteShareGroupState, ApiKey.ReadShareGroupStateSummary,
            ],
            Handlers.Select(handler => handler.ApiKey).Where(api => PrivateApis.CreateResponse(api) is not IThrottledResponse).Order());

    private static T Parse<T>(string name)
        where T : struct, Enum => Enum.Parse<T>(name.Replace("_", "", StringComparison.Ordinal), ignoreCase: true);
}
