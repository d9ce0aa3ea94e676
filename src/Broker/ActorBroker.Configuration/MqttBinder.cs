using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Checks and completes the MQTT settings.</summary>
internal static class MqttBinder
{
    public static MqttOptions Bind(SettingsReader read, BrokerOptions all)
    {
        const string Topic = "a topic name that is not otherwise used and does not start with two underscores";
        var options = all.Mqtt;
        ServiceBinder.Require(read, "mqtt.session-topic", ServiceBinder.IsTopic(options.SessionTopic), Topic);
        ServiceBinder.Require(
            read, "mqtt.retained-topic", ServiceBinder.IsTopic(options.RetainedTopic) && options.RetainedTopic != options.SessionTopic,
            Topic);

        // Without a listener, another service may use the default name.
        ServiceBinder.Require(read, "mqtt.topic", IsUsers(options.Topic) || options is { HasListener: false, Topic: "mqtt" }, Topic);
        ServiceBinder.Require(read, "mqtt.max-keep-alive", options.MaxKeepAliveMs % 1000 == 0, "whole seconds");
        ServiceBinder.Require(read, "mqtt.max-session-expiry", options.MaxSessionExpiryMs % 1000 == 0, "whole seconds");
        RequireAll(
            "rules", options.Rules, "FILTER=TOPIC, such as sensors/+/temperature=temperatures, with a Kafka topic that is not internal",
            text => MqttRule.Parse(text) is { } rule && IsUsers(rule.Topic));
        RequireAll(
            "permissions", options.Permissions,
            "allow or deny, then publish, subscribe or all, then a filter, and optionally \"for User:NAME\" or \"for Group:NAME\"",
            static text => MqttPermission.Parse(text) is not null);
        RequireAll(
            "websocket-origins", options.WebSocketOrigins, "* or an origin such as https://app.example.com:8443, without a path",
            ServiceBinder.IsOrigin);
        return (options.TlsListener ?? options.WebSocketTlsListener) is null
            ? options
            : options with { Tls = TlsBinder.Bind(read, "for MQTT", SecurityProtocol.Ssl) };

        bool IsUsers(string topic) => ServiceBinder.IsTopic(topic) && !Inventory.Of(all).IsInternal(topic);

        void RequireAll(string name, IReadOnlyList<string> items, string expected, Func<string, bool> isValid)
        {
            foreach (var invalid in items.Where(item => !isValid(item)))
            {
                read.Add($"mqtt.{name}", $"expected {expected}, found \"{invalid}\".");
            }
        }
    }
}
