using System.Text.Json.Nodes;

namespace ActorBroker.Amqp.Management.Common;

/// <summary>An open port of this node, under RabbitMQ's name for its protocol.</summary>
internal sealed record ProtocolListener(int Node, string Protocol, PortStatus Port)
{
    private static readonly Dictionary<string, string> ProtocolsBySetting = new()
    {
        ["amqp.listener"] = "amqp",
        ["amqp.tls-listener"] = "amqp/ssl",
        ["amqp.management-listener"] = "http",
        ["mqtt.listener"] = "mqtt",
        ["mqtt.tls-listener"] = "mqtt/ssl",
        ["mqtt.websocket-listener"] = "http/web-mqtt",
        ["mqtt.websocket-tls-listener"] = "https/web-mqtt",
        ["stomp.listener"] = "stomp",
        ["stomp.tls-listener"] = "stomp/ssl",
        ["stomp.websocket-listener"] = "http/web-stomp",
        ["stomp.websocket-tls-listener"] = "https/web-stomp",
    };

    public bool IsAmqp => Protocol is "amqp" or "amqp/ssl";

    public static IEnumerable<ProtocolListener> Of(ServiceContext context) =>
        from port in context.Node.Ports
        where ProtocolsBySetting.ContainsKey(port.Setting)
        select new ProtocolListener(context.NodeId, ProtocolsBySetting[port.Setting], port);

    /// <summary>Returns whether a name or an alias means this listener's protocol.</summary>
    public bool Speaks(string name) => Protocol == name.ToLowerInvariant() switch
    {
        "amqp091" or "amqp0-9-1" or "amqp10" or "amqp1.0" => "amqp",
        "amqps" or "amqp091/ssl" => "amqp/ssl",
        "management" or "https" => "http",
        "mqtts" => "mqtt/ssl",
        "web-mqtt" => "http/web-mqtt",
        "web-stomp" => "http/web-stomp",
        var other => other,
    };

    public JsonObject Describe() => new()
    {
        ["node"] = EntityJson.NodeName(Node),
        ["protocol"] = Protocol,
        ["ip_address"] = $"{Port.Address.Address}",
        ["port"] = Port.Address.Port,
    };
}
