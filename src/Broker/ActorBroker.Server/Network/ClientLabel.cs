using ActorBroker.Server.Access;

namespace ActorBroker.Server.Network;

/// <summary>Identifies a client across its connections. The hash code is computed once, for the produce path.</summary>
internal sealed record ClientLabel(string ClientId, string Principal, string Address)
{
    private readonly int hash = HashCode.Combine(ClientId, Principal, Address);

    /// <summary>Returns the label of a request's client. It allocates only when a connection's client id or principal changes.</summary>
    public static ClientLabel Of(ConnectionInfo connection, string? clientId)
    {
        var principal = connection.Principal;
        if (connection.Label is { } known && known.ClientId == clientId && ReferenceEquals(known.Principal, principal))
        {
            return known.Label;
        }

        var label = new ClientLabel(AclText.Short(clientId ?? ""), AclText.Short($"{principal}"), $"{connection.Remote.Address}");
        connection.Label = new Cached(clientId, principal, label);
        return label;
    }

    public override int GetHashCode() => hash;

    /// <summary>A connection's label, with the values that it was created from.</summary>
    internal sealed record Cached(string? ClientId, Principal Principal, ClientLabel Label);
}
