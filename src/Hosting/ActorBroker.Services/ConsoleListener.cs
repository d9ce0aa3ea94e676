using System.Net;
using ActorBroker.Client;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;
using ActorBroker.Server.Network;
using ActorBroker.WebConsole;

namespace ActorBroker.Services;

/// <summary>Chooses the listener for clients through which the console works with the cluster.</summary>
internal static class ConsoleListener
{
    /// <summary>The one that the settings name; else one with logins if there is one, and of several one in plain text.</summary>
    public static ListenerOptions Choose(BrokerOptions options) => options.Console.SelectListener(options.Listeners);

    /// <summary>How users may log in at the console.</summary>
    public static string[] MechanismsOf(ListenerOptions listener) => ConsoleOptions.LoginMechanismsOf(listener);

    /// <summary>Returns the address to listen on. A console without a login stays on loopback unless the operator opts out.</summary>
    public static HostPort AddressOf(BrokerOptions options) => Restrict(options.Console.Listener, options);

    /// <summary>Applies the same rule to any HTTP port.</summary>
    public static HostPort Restrict(HostPort address, BrokerOptions options) =>
        IsLoopback(address.Host) || HasLogin(options) || options.Console.AllowRemoteAnonymous ? address : new("127.0.0.1", address.Port);

    public static bool HasLogin(BrokerOptions options) => MechanismsOf(Choose(options)).Length > 0
        || (AsksForCertificates(options) && Choose(options).Tls?.ClientAuthentication == ClientAuthentication.Required);

    public static bool AsksForCertificates(BrokerOptions options) =>
        options.Console.Tls is { ClientAuthentication: not ClientAuthentication.None };

    /// <param name="bound">The listeners that are open; none on a node without clients.</param>
    public static ConsoleAccess? AccessOf(BrokerOptions options, IReadOnlyList<BoundListener> bound)
    {
        var chosen = Choose(options);
        return bound.FirstOrDefault(listener => listener.Name == chosen.Name) is not { } open ? null
            : new ConsoleAccess(new HostPort(open.AdvertisedHost, open.AdvertisedPort).ToString(), MechanismsOf(chosen))
            {
                Tls = chosen.Tls is null ? null : new ClientTls { TrustStore = TrustOf(chosen.Tls) },
                TakesDelegationTokens = options.DelegationTokens.SecretKey is not null && MechanismsOf(chosen).Any(static name => name.StartsWith("SCRAM", StringComparison.Ordinal)),
                SubClaim = chosen.Sasl?.OAuthBearer.SubClaim ?? "sub",
            };
    }

    private static bool IsLoopback(string host) => host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    /// <summary>Whom the listener believes, its nodes have to believe as well; without a list of them there are the certificates that prove this node.</summary>
    private static CertificateStore TrustOf(TlsOptions tls)
    {
        var store = tls.TrustStore.IsGiven ? tls.TrustStore : tls.KeyStore;
        return store.Location is { } file ? CertificateStore.FromFile(file, store.Password, store.KeyPassword)
            : CertificateStore.FromPem(File.Exists(store.Certificates) ? TextInput.ReadText(store.Certificates) : store.Certificates ?? "");
    }
}
