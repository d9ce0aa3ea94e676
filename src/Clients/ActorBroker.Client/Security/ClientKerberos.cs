using ActorBroker.Sasl;

namespace ActorBroker.Client;

/// <summary>Whose Kerberos ticket logs in with GSSAPI. The machine needs MIT's Kerberos 1.11 or newer, as most distributions of Linux have it (<c>libgssapi_krb5.so.2</c>).</summary>
public sealed class ClientKerberos
{
    /// <summary>What the principals of the brokers begin with: <c>kafka</c> of <c>kafka/broker.example@REALM</c>.</summary>
    public string ServiceName { get; init; } = "kafka";

    /// <summary>Whose; null for whoever has the tickets, or the first in the key table.</summary>
    public string? Principal { get; init; }

    /// <summary>A file with the principal's key, by which tickets are got and renewed; null for tickets that <c>kinit</c> has got.</summary>
    public string? KeyTab { get; init; }

    /// <summary>Where these are; null for the user's own place (<c>KRB5CCNAME</c>).</summary>
    public string? TicketCache { get; init; }

    internal KerberosLogin ToLogin(string host) => new(host, ServiceName) { Principal = Principal, KeyTab = KeyTab, TicketCache = TicketCache };
}
