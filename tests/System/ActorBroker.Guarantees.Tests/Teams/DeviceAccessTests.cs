using MQTTnet;
using MQTTnet.Protocol;

namespace ActorBroker.Guarantees.Tests.Teams;

[Trait("Category", "Slow")]
public sealed class DeviceAccessTests : TeamTest
{
    [Theory]
    [InlineData("mqtt", "needs Write")]
    [InlineData("mqtt:mqtt", "needs Write")]
    [InlineData(null, "has been deleted")]
    public async Task A_will_needs_its_users_permission_when_it_is_due(string? topic, string reason)
    {
        await AddAclAsync(AclPermission.Allow, AclOperation.Write, new(AclResourceType.Topic, "mqtt:mqtt"));
        var early = await MqttAsync("red", options => options.WithWillTopic("state").WithWillPayload("allowed"));
        var late = await MqttAsync("red", options => options.WithWillTopic("state").WithWillPayload("denied"));
        early.Dispose();
        await Site.Kafka.ExpectAsync("mqtt", record => record.ValueText == "allowed", Eventually.Deadline);

        await WithdrawAsync(AclOperation.Write, topic);
        late.Dispose();

        await Eventually.Holds(() => Log.Warnings.Exists(line => line.Contains($"User:red {reason}")));
        Assert.Equal("allowed", await Site.ReadAllAsync("mqtt"));
    }

    [Fact]
    public async Task A_grant_for_MQTT_gives_nothing_in_other_protocols()
    {
        await AddAclAsync(AclPermission.Allow, AclOperation.All, new(AclResourceType.Topic, "mqtt:mqtt"));
        var device = await MqttAsync("red");
        var received = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        device.ApplicationMessageReceivedAsync += one => Task.FromResult(received.TrySetResult(one.ApplicationMessage.Topic));

        await device.SubscribeAsync("state");
        await device.PublishStringAsync("state", "on", MqttQualityOfServiceLevel.AtLeastOnce);

        Assert.Equal("state", await received.Task.WaitAsync(Eventually.Deadline));
        Assert.Equal(Protocol.ErrorCode.TopicAuthorizationFailed, (await AdminOf("red").DescribeTopicsAsync(["mqtt"]))[0].Error);
        await FailsAsync("ACCESS_REFUSED", () => SendAsync(Red, "amq.kafka.mqtt", "state", "off"));
        await FailsAsync("authoriz", () => HttpAsync("red", "POST", "/rest/topics/mqtt/records", "off"));
    }
}
