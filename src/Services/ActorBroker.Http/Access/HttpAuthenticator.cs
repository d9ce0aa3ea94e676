using ActorBroker.Http.Connections;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http.Access;

/// <summary>Determines a request's principal. It requires authentication whenever the node's client listener does.</summary>
/// <param name="findSession">Returns the credential of the console's cookie.</param>
internal sealed class HttpAuthenticator(IServiceNode node, Func<HttpRequest, VerifiedCredential?> findSession)
{
    private static readonly VerifiedCredential Anonymous = Permanent(Caller.Anonymous);

    private readonly ListenerOptions listener = node.ClientListener;
    private readonly CredentialCache cache = new(node);

    /// <summary>Gets whether passwords or tokens are verified. Otherwise the Authorization header is ignored.</summary>
    public bool UsesSasl => listener.Sasl is not null;

    /// <summary>Gets the value of the WWW-Authenticate header.</summary>
    public string[] Challenges =>
    [
        .. (listener.Sasl?.EnabledMechanisms ?? []).Where(static name => name != "GSSAPI")
            .Select(static name => name == "OAUTHBEARER" ? "Bearer" : "Basic realm=\"ActorBroker\", charset=\"UTF-8\"").Distinct(),
    ];

    public static bool IsRequiredBy(ListenerOptions listener) => listener.Sasl is not null || RequiresCertificate(listener);

    /// <summary>Creates a credential that does not expire.</summary>
    public static VerifiedCredential Permanent(string principal) => new(principal, null, static () => true);

    /// <summary>Returns the certificate's principal, unless the listener requires both a certificate and SASL.</summary>
    public string? CertificatePrincipalOf(HttpPeer peer) => UsesSasl && RequiresCertificate(listener) ? null : peer.CertificatePrincipal;

    /// <exception cref="HttpProblem">The credentials are missing or invalid.</exception>
    public async ValueTask<VerifiedCredential> AuthenticateAsync(HttpRequest request, HttpPeer peer)
    {
        if (peer.CertificatePrincipal is null && RequiresCertificate(listener))
        {
            throw new HttpProblem(
                401, "LOGIN_REQUIRED", $"The listener {listener.Name} requires a client certificate.",
                "Present one, with console.tls and tls.client-auth set, or select another listener in console.client-listener.");
        }

        // The cookie takes precedence, because a proxy in front of the console may use the Authorization header itself.
        if (request.Headers.Cookie.Count > 0 && findSession(request) is { } session)
        {
            return session;
        }

        if (UsesSasl && (string?)request.Headers.Authorization is { } header)
        {
            return await cache.VerifyAsync(header, peer).ConfigureAwait(false)
                ?? throw new HttpProblem(401, "SASL_AUTHENTICATION_FAILED", "The credentials in the Authorization header are invalid.");
        }

        return CertificatePrincipalOf(peer) is { } principal ? Permanent(principal)
            : UsesSasl ? throw new HttpProblem(401, "LOGIN_REQUIRED", "Log in to continue.", "Scripts send Basic or Bearer credentials.")
            : Anonymous;
    }

    private static bool RequiresCertificate(ListenerOptions listener) =>
        listener.Tls?.ClientAuthentication == ClientAuthentication.Required;
}
