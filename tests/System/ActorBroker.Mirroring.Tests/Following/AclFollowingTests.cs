using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Mirroring.Tests.Following;

public sealed class AclFollowingTests
{
    private static readonly AclResource Orders = new(AclResourceType.Topic, "orders");

    [Fact]
    public async Task Copied_acls_are_revoked_with_the_source_and_local_ones_remain()
    {
        var (remote, local) = (new AclBinding(Orders, "User:ann", AclOperation.Read), new AclBinding(Orders, "User:bo", AclOperation.Read));
        await using var clusters = await LinkedClusters.StartAsync(
            source => Secure(source).Topic("orders").Acl(remote), target => Secure(target).Acl(local));
        var properties = Metadata.ClusterLinkProperties.Of(new Dictionary<string, string>
        {
            ["security.protocol"] = "SASL_PLAINTEXT",
            ["sasl.mechanism"] = "PLAIN",
            ["sasl.jaas.config"] = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"pw\";",
        });
        await clusters.LinkAsync(configure: settings => settings with { SyncAcls = true, Properties = properties }, owner: "User:admin");
        await Eventually.Holds(async () => (await clusters.Target.Admin.Acls.DescribeAsync(new())).Contains(remote));

        await clusters.Source.Admin.Acls.DeleteAsync([AclFilter.Of(remote)]);

        await Eventually.Holds(() => clusters.Image.Acls.ById.Count == 1);
        Assert.Equal([local], await clusters.Target.Admin.Acls.DescribeAsync(new()));
    }

    [Fact]
    public async Task A_link_does_only_what_its_owner_may_do()
    {
        await using var clusters = await LinkedClusters.StartAsync(
            source => source.Topic("orders").Topic("payroll"), target => Secure(target).Acl(new(Orders, "User:ann", AclOperation.All)));
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(0) };
        await clusters.Source.Admin.AlterGroupOffsetsAsync("app", offsets);

        await clusters.LinkAsync(configure: settings => settings with { SyncAcls = true }, owner: "User:ann");

        await clusters.HasMirrorAsync("orders");
        await clusters.WarnsAsync("User:ann, needs Create and Write on the topic payroll");
        await clusters.WarnsAsync("User:ann, needs Alter on the cluster");
        await clusters.WarnsAsync("offsets of group app as User:ann");
        Assert.Null(clusters.Image.FindTopic("payroll"));
        Assert.Empty(await clusters.Target.Admin.ListGroupsAsync());
    }

    private static TestKafkaOptions Secure(TestKafkaOptions options) => options.User("admin", "pw");
}
