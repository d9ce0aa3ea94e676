using ActorBroker.Model;
using ActorBroker.Node.Status;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Hosting;

/// <summary>A whole node that restricts its clients: ACLs outlive it, it says why, and its audit is in a topic.</summary>
public sealed class AccessTests : IAsyncLifetime
{
    private const string AuditTopic = "audit";

    private readonly RunningNode node = new()
    {
        Settings = ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:root", $"actorbroker.audit.topic={AuditTopic}", "allow.everyone.if.no.acl.found=true"],
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task ACLs_outlive_the_node_and_it_says_why_it_refuses()
    {
        Create("orders");
        await node.Restart();

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, Describe("orders"));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Describe("others"));

        var denied = StatusSocket.AskForRight(node.DataDirectory, new RightQuestion("User:alice", null, "Describe", "Topic", "orders"))!;
        Assert.Equal((null, false, "no ACL allows it", null), (denied.Problem, denied.IsAllowed, denied.Reason, denied.Acl));
        Assert.Equal("actorbroker acls --add --allow-principal User:alice --operation Describe --topic orders", denied.Command);
        Assert.True(StatusSocket.AskForRight(node.DataDirectory, new RightQuestion("User:bob", "10.0.0.1", "DESCRIBE", "TOPIC", "orders"))!.IsAllowed);
        Assert.True(StatusSocket.AskForRight(node.DataDirectory, new RightQuestion("User:root", null, "CLUSTER_ACTION", "cluster", null))!.IsAllowed);
        Assert.Contains("is not a valid operation",
            StatusSocket.AskForRight(node.DataDirectory, new RightQuestion("User:root", null, "Dance", "Topic", "t"))!.Problem);
    }

    [Fact]
    public async Task The_audit_is_a_topic()
    {
        Create("orders");
        Describe("orders");

        await Eventually.Holds(() => node.Parts.Broker.Partitions.Find(AuditTopic, 0) is { } audit && audit.HighWatermark >= new Offset(2), "the topic has the change and the refusal");
    }

    private void Create(string topic)
    {
        using var connection = new WireConnection(node.EndPoint);
        var created = connection.Call<CreateAclsResponse>(
            new CreateAclsRequest { Creations = [new() { ResourceType = 2, ResourceName = topic, Principal = "User:bob", Host = "*", Operation = 3, PermissionType = 3 }] }, 3);
        Assert.Equal(ErrorCode.None, created.Results[0].ErrorCode);
    }

    private ErrorCode Describe(string topic)
    {
        using var connection = new WireConnection(node.EndPoint);
        return connection.Call<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = false }, 12).Topics[0].ErrorCode;
    }
}
