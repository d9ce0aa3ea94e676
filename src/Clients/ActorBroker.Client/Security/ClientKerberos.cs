using ActorBroker.Sasl;

namespace ActorBroker.Client;

/// <summary>
/// The Kerberos settings for GSSAPI. Requires MIT Kerberos 1.11 or newer (<c>libgssapi_krb5.so.2</c>), which most Linux
/// distributions provide.
/// </summary>
public sealed class ClientKerberos
{
    /// <summary>
    /// Gets the brokers' service name, such as <c>kafka</c> in <c>kafka/broker.example@REALM</c>. The default is
    /// <c>kafka</c>.
    /// </summary>
    public string ServiceName { get; init; } = "kafka";

    /// <summary>
    /// Gets the client principal; null uses the ticket cache's principal or the first principal in the keytab.
    /// </summary>
    public string? Principal { get; init; }

    /// <summary>
    /// Gets the path of the keytab used to obtain and renew tickets; null uses tickets from <c>kinit</c>.
    /// </summary>
    public string? KeyTab { get; init; }

    /// <summary>
    /// Gets the location of the ticket cache; null uses the user's default cache (<c>KRB5CCNAME</c>).
    /// </summary>
    public string? TicketCache { get; init; }

    internal KerberosLogin ToLogin(string host) => new(host, ServiceName) { Principal = Principal, KeyTab = KeyTab, TicketCache = TicketCache };
}
