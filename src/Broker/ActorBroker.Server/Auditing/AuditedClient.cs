using System.Net;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Auditing;

/// <summary>Who asked for something, and how.</summary>
/// <param name="Listener">Where the client came in.</param>
/// <param name="ClientId">Null when it gave none.</param>
public readonly record struct AuditedClient(Principal Principal, IPAddress Host, string Listener, string? ClientId, ApiKey Api)
{
    /// <summary>Replaces the API key when a service checks a permission for an HTTP request.</summary>
    internal const ApiKey Http = (ApiKey)(-1);

    internal string ApiName => ProtocolName ?? (Api == Http ? "HTTP" : Api.DisplayName());

    private string? ProtocolName { get; init; }

    /// <summary>Returns the client of another protocol for which a service acts, if there is one.</summary>
    internal AuditedClient From(CallerOrigin? origin) =>
        origin is null ? this : this with { ProtocolName = origin.Protocol, Listener = origin.Listener, ClientId = origin.ClientId };
}

/// <summary>One thing that a client changed, or tried to.</summary>
/// <param name="Resource">For example <c>topic orders</c>.</param>
/// <param name="Details">What became of it; never a secret.</param>
/// <param name="Error">None when the change was made.</param>
public sealed record AuditedChange(string Resource, string? Details, ErrorCode Error)
{
    /// <summary>Gets whether an application makes this change routinely, as Kafka Streams trims its repartition topics.</summary>
    internal bool IsHousekeeping { get; init; }
}
