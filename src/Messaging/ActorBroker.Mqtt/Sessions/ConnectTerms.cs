using System.Text;
using ActorBroker.Model.Options;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>Reconciles a CONNECT packet with the node's limits.</summary>
internal sealed class ConnectTerms(ConnectPacket packet, bool isVersion5, MqttOptions options, string assignedId)
{
    private const int MaxWillBytes = 2 << 20;

    public string ClientId => packet.ClientId is "" ? assignedId : packet.ClientId;

    /// <summary>Only version 5 can be told another interval.</summary>
    public int KeepAliveSeconds =>
        isVersion5 && options.MaxKeepAliveMs / 1000 is > 0 and var max && (packet.KeepAliveSeconds == 0 || packet.KeepAliveSeconds > max)
        ? max
        : packet.KeepAliveSeconds;

    public ServerTerms Announced => new(
        options.ReceiveMaximum, options.MaxPacketBytes, options.MaxTopicAliases, ExpirySeconds == RequestedExpiry ? null : ExpirySeconds,
        KeepAliveSeconds == packet.KeepAliveSeconds ? null : KeepAliveSeconds, packet.ClientId is "" ? assignedId : null);

    private uint RequestedExpiry =>
        isVersion5 ? packet.Properties.Find(PropertyId.SessionExpiry) ?? 0 : packet.IsClean ? 0 : SessionTerms.Never;

    private uint ExpirySeconds =>
        options.MaxSessionExpiryMs > 0 ? (uint)Math.Min(RequestedExpiry, options.MaxSessionExpiryMs / 1000) : RequestedExpiry;

    /// <exception cref="MqttException">The packet cannot be accepted from any user.</exception>
    public void Check()
    {
        if (packet.Properties.Has(PropertyId.AuthenticationMethod))
        {
            throw new MqttException(
                ReasonCode.BadAuthenticationMethod, "use a user name and a password, a token as the password, or a certificate");
        }

        if (packet is { ClientId: "", Version: 3 })
        {
            throw new MqttException(ReasonCode.ClientIdentifierNotValid, "MQTT 3.1 needs a client id");
        }

        if (packet is { ClientId: "", IsClean: false } && !isVersion5)
        {
            throw new MqttException(ReasonCode.ClientIdentifierNotValid, "a persistent session needs a client id");
        }

        if (packet.Will?.Properties.Forwarded.Length > MaxWillBytes)
        {
            throw new MqttException(ReasonCode.PacketTooLarge, $"the will's properties exceed {MaxWillBytes} bytes");
        }
    }

    /// <exception cref="MqttException">The client may not publish its will.</exception>
    public SessionTerms ToSession(SessionShare services, SessionAccess access, string address)
    {
        var window = (int)Math.Min(packet.Properties.Find(PropertyId.ReceiveMaximum) ?? ushort.MaxValue, options.MaxInFlight);
        var terms = new SessionTerms(access.Identity.Principal, address, packet.Version, ExpirySeconds, window)
        {
            Readable = services.Context.IsUpgraded && (ExpirySeconds > 0 || !packet.IsClean) ? access.ReadRules : null,
        };
        if (packet.Will is not { } will)
        {
            return terms;
        }

        var topic = Encoding.UTF8.GetString(will.Topic);
        var kafkaTopic = services.Rules.KafkaTopicOf(topic);
        if (access.CheckPublish(topic, kafkaTopic) is var (code, reason))
        {
            // Earlier versions would see only a failed login, and a bridge sets its will without being asked to.
            if (code != ReasonCode.NotAuthorized || (isVersion5 && !TopicFilters.IsSystem(topic)))
            {
                throw new MqttException(code, $"the will is not accepted: {reason}");
            }

            services.Context.Counters.Drop(MessageDrop.Rejected);
            MqttTrace.WillDropped(services.Context.Logger, MqttTrace.Quote(ClientId), reason);
            return terms;
        }

        return terms with
        {
            WillDelaySeconds = will.Properties.Find(PropertyId.WillDelay) ?? 0,
            Will = new(topic, kafkaTopic, will.Payload, will.Qos, will.Retain, Encoding.UTF8.GetBytes(ClientId))
            {
                Properties = will.Properties.Forwarded.IsEmpty ? null : will.Properties.Forwarded.ToArray(),
                Author = access.Identity.Stored,
                ExpirySeconds = will.Properties.Find(PropertyId.MessageExpiry),
            },
        };
    }
}
