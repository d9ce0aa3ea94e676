using System.Text.Json.Serialization.Metadata;
using ActorBroker.Services.Runtime.Peers;

namespace ActorBroker.Mqtt.State;

/// <summary>Encodes the messages between engines. A client's connection has one request at a time, so its number names that.</summary>
internal sealed class NodeCodec : IPeerCodec<NodeMessage>
{
    public JsonTypeInfo<NodeMessage> Json => MqttJson.Default.NodeMessage;

    public PeerLayout FirstLayout => PeerLayout.Length;

    public string RequestProperty => "connection";

    public long RequestOf(NodeMessage message) => (message as ConnectionMessage)?.Connection ?? 0;
}
