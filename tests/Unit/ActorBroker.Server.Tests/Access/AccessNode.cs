using System.Collections.Immutable;
using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Access;

/// <summary>A node whose clients may do everything, by ACLs, but for what a test denies for a while. It has something of everything that there are rights on.</summary>
public sealed class AccessNode : IAsyncLifetime
{
    public const string Consumers = "consumers";
    public const string Shares = "shares";
    public const string Streams = "streams";

    private readonly ClusterNode node;

    public AccessNode()
    {
        ClusterNode? self = null;
        node = self = new ClusterNode(authorizer: new StandardAuthorizer(new AuthorizerOptions { Enabled = true }, () => self!.Image.Acls)) { Controller = Answer };
    }

    public IReadOnlySet<ApiKey> Served { get; private set; } = ImmutableHashSet<ApiKey>.Empty;

    internal AccessSamples Samples { get; private set; } = null!;

    internal WireClient Client { get; private set; } = null!;

    private static IEnumerable<ResourceType> Types => Enum.GetValues<ResourceType>().Except([ResourceType.Any]);

    public async Task InitializeAsync()
    {
        node.Apply([.. Types.Select(static type => new AclCreated(Guid.NewGuid(), RuleOn(type, AclOperation.All, AclPermission.Allow)))]);
        var topic = await node.CreateTopic("t", ClusterNode.Self);
        foreach (var name in new[] { TopicName.ConsumerOffsets, TopicName.TransactionState, TopicName.ShareGroupState })
        {
            await node.CreateTopic(name, ClusterNode.Self);
        }

        Samples = new AccessSamples(topic.Value);
        Client = await node.Connect();
        Served = (await Client.Call<ApiVersionsResponse>(new ApiVersionsRequest(), 0)).ApiKeys.Select(static api => (ApiKey)api.ApiKey).ToHashSet();
        await Eventually.Holds(async () => Errors(await Client.Call(AccessSamples.Commit("g"), 9)).Length == 0, "group g has an offset");
        await Eventually.Holds(async () => (await Client.Call<ConsumerGroupHeartbeatResponse>(AccessSamples.ConsumerHeartbeat(), 1)).Assignment?.TopicPartitions.Count > 0, "a consumer has the topic");
        await Eventually.Holds(async () => Errors(await Client.Call(AccessSamples.StreamsHeartbeat(), 0)).Length == 0, "an application has a member");
        await BeginTransaction();
        await BeginSharing();
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await node.DisposeAsync();
    }

    /// <summary>Asks for something while rights are denied.</summary>
    internal async Task<IApiResponse> Call(AccessSample sample, short version, IEnumerable<AccessRow> denied)
    {
        var acls = denied.Select(static row => new AclCreated(Guid.NewGuid(), RuleOn(row.Type!.Value, row.Operation!.Value, AclPermission.Deny))).ToArray();
        node.Apply([.. acls]);
        try
        {
            if (sample.Before is { } before)
            {
                await Client.Call(before(), ApiCatalog.Get(before().ApiKey).MaxStableVersion);
            }

            return await Client.Call(sample.Request(), version);
        }
        finally
        {
            node.Apply([.. acls.Select(static acl => new AclDeleted(acl.Id))]);
        }
    }

    private static Acl RuleOn(ResourceType type, AclOperation operation, AclPermission permission) =>
        new(type, type == ResourceType.Cluster ? Resource.Cluster.Name : AclPattern.AnyName, AclPatternType.Literal, Acl.Everybody, Acl.AnyHost, operation, permission);

    private static ErrorCode[] Errors(IApiResponse response) => [.. ResponseErrors.Of(response).Where(static error => error != ErrorCode.None)];

    /// <summary>It decides nothing, but at once.</summary>
    private static ControllerReply Answer(ControllerCommand command) => command switch
    {
        AllocateProducerIds => new ProducerIdBlock(1_000, 1_000),
        CreateTopics { ValidateOnly: true } create => new CreateTopicsReply([.. create.Topics.Select(static topic => new CreatedTopic(topic.Name, topic.Id, 1, 1, Verdict.Ok))]),
        _ => new VerdictReply(new Verdict(MetadataError.InvalidRequest, "It is only a test.")),
    };

    private async Task BeginTransaction()
    {
        InitProducerIdResponse? producer = null;
        await Eventually.Holds(
            async () => (producer = await Client.Call<InitProducerIdResponse>(new InitProducerIdRequest { TransactionalId = "x", TransactionTimeoutMs = 600_000 }, 4)).ErrorCode == ErrorCode.None, "x has a producer");
        var add = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = "x",
            V3AndBelowProducerId = producer!.ProducerId,
            V3AndBelowProducerEpoch = producer.ProducerEpoch,
            V3AndBelowTopics = [new() { Name = "t", Partitions = [0] }],
        };
        await Eventually.Holds(async () => Errors(await Client.Call(add, 3)).Length == 0, "x has a transaction");
    }

    private async Task BeginSharing()
    {
        var epoch = 0;
        await Eventually.Holds(
            async () =>
            {
                var joined = await Client.Call<ShareGroupHeartbeatResponse>(AccessSamples.ShareHeartbeat(epoch), 1);
                epoch = joined.ErrorCode == ErrorCode.None ? joined.MemberEpoch : 0;
                var group = (await Client.Call<ShareGroupDescribeResponse>(new ShareGroupDescribeRequest { GroupIds = [Shares] }, 1)).Groups[0];
                return group.Members.Exists(static member => member.Assignment.TopicPartitions.Count > 0);
            },
            "a member of a share group has the topic");
    }
}
