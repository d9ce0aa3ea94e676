using System.Buffers;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Connections;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>A client's transport, as its connection sees it. No method calls back before it returns.</summary>
internal interface IClientPort : IBufferWriter<byte>
{
    ConnectionMemory Memory { get; }

    /// <summary>Gets whether the input waits for the memory budget.</summary>
    bool AwaitsMemory => false;

    /// <summary>Gets the client's address and port.</summary>
    string Address { get; }

    /// <summary>Gets mqtt, mqtts, ws or wss.</summary>
    string Transport { get; }

    /// <summary>Gets the number of written bytes that the operating system has not accepted.</summary>
    int UnsentBytes { get; }

    /// <exception cref="MqttException">The client is rejected.</exception>
    Task<IClientIdentity> AuthenticateAsync(string clientId, string? user, byte[]? password);

    /// <summary>Starts sending what has been written.</summary>
    /// <param name="awaitsRoom">Whether to wake the connection when that is done.</param>
    void Flush(bool awaitsRoom);

    /// <summary>Offers the unconsumed input again, and continues reading.</summary>
    void Resume();

    /// <summary>Closes the transport after sending what has been written. It offers no more input.</summary>
    void Close();
}

/// <summary>An authenticated user, with Kafka's ACLs and quotas.</summary>
internal interface IClientIdentity : IQuotaAccount
{
    string Principal { get; }

    /// <summary>Gets the user's groups, as in <c>Group:devices</c>.</summary>
    IEnumerable<string> Groups { get; }

    /// <summary>Gets the user as whom a will is published; null if permissions cannot change.</summary>
    StoredUser? Stored => null;

    /// <summary>Returns whether the user may write or read a Kafka topic; null if the node cannot tell at the moment.</summary>
    bool? Allows(bool isWrite, string kafkaTopic);

    /// <summary>Writes to the audit log that mqtt.permissions has denied an MQTT topic or filter.</summary>
    void AuditDenial(bool isWrite, string topic)
    {
    }
}
