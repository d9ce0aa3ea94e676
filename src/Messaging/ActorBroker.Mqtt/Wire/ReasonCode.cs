namespace ActorBroker.Mqtt.Wire;

/// <summary>The reason codes of MQTT 5 that the server sends. Version 3.1.1 gets the nearest equivalent, or a closed connection.</summary>
internal enum ReasonCode : byte
{
    Success = 0,
    NoSubscriptionExisted = 0x11,
    UnspecifiedError = 0x80,
    MalformedPacket = 0x81,
    ProtocolError = 0x82,
    ImplementationSpecificError = 0x83,
    UnsupportedProtocolVersion = 0x84,
    ClientIdentifierNotValid = 0x85,
    BadUserNameOrPassword = 0x86,
    NotAuthorized = 0x87,
    ServerUnavailable = 0x88,
    ServerBusy = 0x89,
    ServerShuttingDown = 0x8B,
    BadAuthenticationMethod = 0x8C,
    KeepAliveTimeout = 0x8D,
    SessionTakenOver = 0x8E,
    TopicFilterInvalid = 0x8F,
    TopicNameInvalid = 0x90,
    PacketIdentifierNotFound = 0x92,
    ReceiveMaximumExceeded = 0x93,
    TopicAliasInvalid = 0x94,
    PacketTooLarge = 0x95,
    QuotaExceeded = 0x97,
    AdministrativeAction = 0x98,
    PayloadFormatInvalid = 0x99,
    ConnectionRateExceeded = 0x9F,
}

/// <summary>An error that closes one connection.</summary>
internal sealed class MqttException(ReasonCode code, string reason) : Exception(reason)
{
    public ReasonCode Code => code;

    public static MqttException Malformed(string reason) => new(ReasonCode.MalformedPacket, reason);

    public static MqttException Violation(string reason) => new(ReasonCode.ProtocolError, reason);
}
