using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Services;

public sealed class EmptyTopicAccessTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_user_without_Read_is_denied_the_records_of_a_topic_that_has_none()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.User("admin", "a").User("eve", "e").Topic("payroll")
            .Acl(new AclBinding(new AclResource(AclResourceType.Topic, "payroll"), "User:eve", AclOperation.Describe)).Http = true);
        using var eve = new ScriptClient(kafka.Nodes[0].HttpAddress, "eve:e");
        using var admin = new ScriptClient(kafka.Nodes[0].HttpAddress, "admin:a");

        Assert.StartsWith("200 ", await eve.CallAsync("GET", "/api/v1/topics/payroll"));
        Assert.StartsWith("403 ", await eve.CallAsync("GET", "/api/v1/topics/payroll/messages?from=beginning"));
        Assert.StartsWith("200 ", await admin.CallAsync("GET", "/api/v1/topics/payroll/messages?from=beginning"));
    }
}
