namespace ActorBroker.Configuration.Tests;

public sealed class MqttSettingsTests
{
    [Fact]
    public void One_setting_is_enough()
    {
        var mqtt = OptionsLoader.Load(new() { Sets = ["mqtt.listener=127.0.0.1:1883"] }).Options.Mqtt;

        Assert.Equal((1883, "mqtt"), (mqtt.Listener?.Port, mqtt.Topic));
        Assert.Null(OptionsLoader.Load(new()).Options.Mqtt.Listener);
    }

    [Fact]
    public void Lists_in_environment_variables_keep_their_order_and_a_principals_commas()
    {
        var environment = new Dictionary<string, string>
        {
            ["ACTORBROKER__MQTT__RULES"] = "s/+/t=temperatures,s/#=sensors",
            ["ACTORBROKER__MQTT__PERMISSIONS"] = "allow all d/%c/#; deny publish # for User:CN=a,O=b",
        };

        var mqtt = OptionsLoader.Load(new() { Environment = environment }).Options.Mqtt;

        Assert.Equal(["s/+/t=temperatures", "s/#=sensors"], mqtt.Rules);
        Assert.Equal(["allow all d/%c/#", "deny publish # for User:CN=a,O=b"], mqtt.Permissions);
    }

    [Theory]
    [InlineData("listener", "nowhere", "host")]
    [InlineData("topic", "a/b", "topic name")]
    [InlineData("topic", "__consumer_offsets", "topic name")]
    [InlineData("topic", "_actorbroker-mqtt-sessions", "topic name")]
    [InlineData("retained-topic", "_actorbroker-mqtt-sessions", "topic name")]
    [InlineData("rules", "sensors", "FILTER=TOPIC")]
    [InlineData("rules", "a/#/b=t", "a/#/b=t")]
    [InlineData("rules", "a+=t", "a+=t")]
    [InlineData("rules", "a=", "FILTER=TOPIC")]
    [InlineData("rules", "a=_actorbroker-mqtt-retained", "not internal")]
    [InlineData("permissions", "permit all #", "allow or deny")]
    [InlineData("permissions", "allow read #", "publish, subscribe or all")]
    [InlineData("permissions", "allow all", "a filter")]
    [InlineData("permissions", "deny all a/%u#", "a/%u#")]
    [InlineData("permissions", "deny all # for alice", "User:NAME")]
    [InlineData("websocket-origins", "https://app.example.com/page", "without a path")]
    [InlineData("max-keep-alive", "1500ms", "whole seconds")]
    [InlineData("max-session-expiry", "1500ms", "whole seconds")]
    [InlineData("max-packet-size", "10", "128")]
    [InlineData("receive-maximum", "65536", "65535")]
    [InlineData("max-subscription", "1", "mqtt.max-subscriptions")]
    public void An_invalid_setting_is_reported_with_what_is_expected(string name, string value, string hint)
    {
        var error = Assert.Throws<OptionsException>(() => OptionsLoader.Load(new() { Sets = [$"mqtt.{name}={value}"] }));

        Assert.Contains(error.Problems, problem =>
            problem.Contains($"mqtt.{name}", StringComparison.Ordinal) && problem.Contains(hint, StringComparison.OrdinalIgnoreCase));
    }

    [Theory]
    [InlineData("tls-listener")]
    [InlineData("websocket-tls-listener")]
    public void A_TLS_listener_needs_a_certificate(string name)
    {
        var error = Assert.Throws<OptionsException>(() => OptionsLoader.Load(new() { Sets = [$"mqtt.{name}=127.0.0.1:8883"] }));

        Assert.Contains("tls.keystore", Assert.Single(error.Problems), StringComparison.Ordinal);
    }
}
