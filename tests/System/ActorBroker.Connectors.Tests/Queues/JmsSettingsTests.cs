using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Queues.Jms;
using Amqp;
using Amqp.Framing;

namespace ActorBroker.Connectors.Tests.Queues;

public sealed class JmsSettingsTests
{
    [Theory]
    [InlineData("activemq.url=amqp://user:hush@broker")]
    [InlineData("activemq.url=tcp://broker:5672?jms.password=hush")]
    [InlineData("activemq.url=vm://broker")]
    [InlineData("jms.subscription.durable=true")]
    [InlineData("jms.subscription.name=s")]
    [InlineData("jms.subscription.shared=true")]
    [InlineData("character.encoding=hush")]
    public void An_invalid_setting_is_named_without_its_value(string setting)
    {
        var error = Assert.Single(Assert.Throws<PluginSettingsException>(() => Create(setting)).Errors);
        Assert.Equal(setting.Split('=')[0], error.Setting);
        Assert.DoesNotContain("hush", error.Message);
    }

    [Fact]
    public void A_body_in_several_sections_is_joined_and_missing_headers_have_their_defaults()
    {
        var sections = new DataList();
        sections.Add(new Data { Binary = [1] });
        sections.Add(new Data { Binary = [2] });
        var message = Message.Decode(new Message { Header = new(), BodySection = sections }.Encode());
        var value = (ConnectStruct)JmsRecords.Create(Create().Options, message).Value.Value!;
        Assert.Equal<object?>([new byte[] { 1, 2 }, 4, 0L], [value["bytes"], value["priority"], value["timestamp"]]);
    }

    private static ActiveMqSourceConnector Create(params string[] settings) =>
        PluginHarness.Create<ActiveMqSourceConnector>(
            QueueServers.Parse(["activemq.url=amqp://broker", "jms.destination.name=q", .. settings]));
}
