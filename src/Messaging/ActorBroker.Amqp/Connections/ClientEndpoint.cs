using System.Net;
using ActorBroker.Services.Runtime.Access;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Amqp.Connections;

/// <summary>What a connection knows about its transport.</summary>
/// <param name="AuthenticateAsync">Verifies a login, or the client certificate if the login is null.</param>
internal sealed record ClientEndpoint(
    ServiceContext Context, IPEndPoint Remote, IPEndPoint Local, bool IsTls, Func<ServiceLogin?, Task<Caller>> AuthenticateAsync)
{
    /// <summary>Gets the connection's name in RabbitMQ's format.</summary>
    public string Name { get; } = $"{Unmap(Remote)} -> {Unmap(Local)}";

    /// <summary>Gets whether the client has presented a trusted certificate.</summary>
    public bool HasCertificate { get; init; }

    /// <summary>
    /// Gets the function that returns the caller for the principal of a shared access key, which AMQP 1.0 verifies
    /// itself.
    /// </summary>
    public Func<AdmittedUser, Task<Caller>> AdmitAsync { get; init; } = static _ =>
        throw new NotSupportedException("The transport admits no keys.");

    /// <summary>Gets the action that names the protocol and the client for the audit log.</summary>
    public Action<string, string?>? Identify { get; init; }

    public ConnectionMemory Memory { get; init; } = ConnectionMemory.CreateUnlimited();

    public static IPEndPoint Unmap(IPEndPoint end) => end.Address.IsIPv4MappedToIPv6 ? new(end.Address.MapToIPv4(), end.Port) : end;
}
