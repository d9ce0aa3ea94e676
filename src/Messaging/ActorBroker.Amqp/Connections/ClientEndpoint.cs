using System.Net;
using ActorBroker.Services.Runtime.Access;

namespace ActorBroker.Amqp.Connections;

/// <summary>What a connection knows about its transport.</summary>
/// <param name="AuthenticateAsync">Verifies a login, or the client certificate if the login is null.</param>
internal sealed record ClientEndpoint(
    ServiceContext Context, IPEndPoint Remote, IPEndPoint Local, bool IsTls, Func<ServiceLogin?, Task<Caller>> AuthenticateAsync)
{
    /// <summary>Gets the connection's name in RabbitMQ's format.</summary>
    public string Name { get; } = $"{Unmap(Remote)} -> {Unmap(Local)}";

    public static IPEndPoint Unmap(IPEndPoint end) => end.Address.IsIPv4MappedToIPv6 ? new(end.Address.MapToIPv4(), end.Port) : end;
}
