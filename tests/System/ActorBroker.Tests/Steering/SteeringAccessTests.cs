using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Steering;

public sealed class SteeringAccessTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Each_step_needs_exactly_its_documented_permission_and_is_audited()
    {
        await using var group = await RunningGroup.StartAsync(user: "admin", configure: static options => options
            .User("admin", "secret").User("oncall", "secret").Config("audit.topic", "audit")
            .Acl(Allow(AclResourceType.Topic, "orders", AclOperation.Describe))
            .Acl(Allow(AclResourceType.Topic, "dlq.orders", AclOperation.Describe)));
        var kafka = group.Kafka;
        await group.ProduceAsync(0, "a", "poison");
        await group.AwaitCommittedAsync(0, 1);
        await using var oncall = new KafkaAdmin(new() { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("oncall") });

        await ExpectDenialAsync(ErrorCode.GroupAuthorizationFailed, () => oncall.Steering.PauseAsync("billing"));
        await GrantAsync(Allow(AclResourceType.Group, "billing", AclOperation.AlterConfigs));
        await oncall.Steering.PauseAsync("billing");
        await oncall.Steering.ResumeAsync("billing");
        await oncall.Steering.ResetOffsetsAsync("billing", [new("orders", 0)], OffsetTarget.Current);
        await ExpectDenialAsync(ErrorCode.TopicAuthorizationFailed, SkipAsync);
        await GrantAsync(Allow(AclResourceType.Topic, "orders", AclOperation.Read));
        await ExpectDenialAsync(ErrorCode.TopicAuthorizationFailed, SkipAsync);
        await GrantAsync(Allow(AclResourceType.Topic, "dlq.orders", AclOperation.Write));
        await SkipAsync();

        await group.AwaitCommittedAsync(0, 2);
        string[] changes = ["paused: all partitions", "resumed: all partitions", "offsets set: orders-0 to 1",
            "skipped: orders-0 from 1 to 2"];
        await Eventually.Holds(async () =>
        {
            List<string> entries = [];
            await TopicScan.ReadAsync(
                new() { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("admin") }, "audit",
                entry => entries.Add(entry.ValueText!), default);
            return changes.All(change => entries.Exists(entry => entry.Contains(change) && entry.Contains("User:oncall")));
        });

        async Task SkipAsync() =>
            await oncall.Steering.SkipAsync(await oncall.Steering.PlanSkipAsync("billing", new("orders", 0), copyTopic: "dlq.orders"));

        async Task GrantAsync(AclBinding acl) => (await kafka.Admin.Acls.CreateAsync([acl]))[0].ThrowIfFailed();

        async Task ExpectDenialAsync(ErrorCode error, Func<Task> operation)
        {
            Assert.Equal(error, (await Assert.ThrowsAnyAsync<KafkaException>(operation)).Error);
            Assert.Null(await kafka.Admin.Steering.DescribeAsync("billing"));
        }
    }

    private static AclBinding Allow(AclResourceType type, string name, AclOperation operation) =>
        new(new(type, name), "User:oncall", operation);
}
