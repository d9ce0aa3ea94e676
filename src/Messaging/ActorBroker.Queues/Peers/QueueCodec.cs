using System.Text.Json.Serialization.Metadata;
using ActorBroker.Queues.Messages;
using ActorBroker.Services.Runtime.Peers;

namespace ActorBroker.Queues.Peers;

/// <summary>Encodes the queue services' messages. The body is a record batch with the clients' messages.</summary>
internal sealed class QueueCodec : IPeerCodec<PeerMessage>
{
    public JsonTypeInfo<PeerMessage> Json => QueuePeerJson.Default.PeerMessage;

    public PeerLayout FirstLayout => PeerLayout.Channel;

    public string RequestProperty => "id";

    public long RequestOf(PeerMessage message) => message.Id;

    public byte[] BodyOf(PeerMessage message) => message.Messages.Count == 0 ? [] : MessageEncoder.ToBatch(message.Messages, 0);

    public PeerMessage WithBody(PeerMessage message, ReadOnlySpan<byte> body) =>
        message with { Messages = MessageDecoder.Decode(body, 0, "").ConvertAll(static one => one.Message) };
}
