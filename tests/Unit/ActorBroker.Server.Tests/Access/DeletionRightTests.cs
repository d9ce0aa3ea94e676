using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Access;

/// <summary>A node may know less than the controller: what a client may delete is decided all the same.</summary>
public sealed class DeletionRightTests : ClusterNodeTests
{
    private readonly ListedRights rights;
    private readonly ConcurrentBag<TopicReference> deleted = [];

    public DeletionRightTests()
        : this(new ListedRights())
    {
    }

    private DeletionRightTests(ListedRights rights)
        : base(new ClusterNode(authorizer: rights))
    {
        this.rights = rights;
        Node.Controller = command =>
        {
            if (command is not DeleteTopics delete)
            {
                return new VerdictReply(Verdict.Ok);
            }

            delete.Topics.ToList().ForEach(deleted.Add);
            return new DeleteTopicsReply([]);
        };
    }

    [Fact]
    public async Task A_topic_that_only_the_controller_knows_is_not_deleted_by_who_may_only_see_it()
    {
        rights.Granted.Add((AclOperation.Describe, Resource.Topic("new")));

        var byName = await Client.Call<DeleteTopicsResponse>(new DeleteTopicsRequest { Topics = [new() { Name = "new" }] }, 6);
        var byId = await Client.Call<DeleteTopicsResponse>(new DeleteTopicsRequest { Topics = [new() { Name = null, TopicId = Guid.NewGuid() }] }, 6);

        Assert.Equal((ErrorCode.UnknownTopicOrPartition, ErrorCode.UnknownTopicId), (byName.Responses[0].ErrorCode, byId.Responses[0].ErrorCode));
        Assert.Empty(deleted);
    }

    [Fact]
    public async Task Who_may_delete_it_need_not_wait_until_the_node_knows_it()
    {
        rights.Granted.UnionWith([(AclOperation.Describe, Resource.Topic("new")), (AclOperation.Delete, Resource.Topic("new"))]);

        await Client.Call<DeleteTopicsResponse>(new DeleteTopicsRequest { Topics = [new() { Name = "new" }] }, 6);

        Assert.Equal("new", Assert.Single(deleted).Name);
    }
}
