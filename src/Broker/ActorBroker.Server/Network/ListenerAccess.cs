using System.Net;
using ActorBroker.Metadata;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Network;

/// <summary>Applies a listener's authentication and authorization to callers that arrive over HTTP.</summary>
internal readonly struct ListenerAccess(ListenerOptions listener, SaslServers? mechanisms, ConnectionServices services)
{
    /// <inheritdoc cref="SaslServers.VerifyPassword"/>
    public Func<ClusterImage, bool>? VerifyPassword(string user, string password, IPAddress from)
    {
        var verified = mechanisms?.VerifyPassword(user, password);
        Record(from, verified is null ? $"invalid password or unknown user '{AclText.Visible(AclText.Short(user))}'" : null);
        return verified;
    }

    public async ValueTask<VerifiedCredential?> VerifyTokenAsync(string token, IPAddress from, CancellationToken cancellation)
    {
        var verdict = mechanisms?.TokenValidator is { } tokens ? await tokens.ValidateAsync(token, cancellation).ConfigureAwait(false) : null;
        if (verdict?.Identity is not { } identity)
        {
            Record(from, verdict?.Refusal ?? "OAUTHBEARER is not enabled");
            return null;
        }

        Record(from, null);
        DateTimeOffset? expires = identity.EndsAtMs is { } ms
            ? DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
            : null;
        return new VerifiedCredential($"{identity.Type}:{identity.Name}", expires, static () => true) { Groups = identity.Groups };
    }

    public bool Allows(CallerIdentity caller, AclOperation operation, Resource resource, bool audit)
    {
        if (services.Authorizer is not { } authorizer)
        {
            return true;
        }

        var (principal, address) = (Principal.Of(caller), AddressQuotas.Plain(caller.Address));
        var isAllowed = authorizer.Allows(principal, address, operation, resource);
        if (!isAllowed && audit)
        {
            services.Auditor?.Refused(ClientOf(caller), operation, resource);
            if (operation is AclOperation.Read or AclOperation.Write)
            {
                services.Failures.OnDenied(authorizer, principal, address, null, operation, resource);
            }
        }

        return isAllowed;
    }

    /// <inheritdoc cref="INodeGateway.FindAcl"/>
    public bool? FindAcl(CallerIdentity caller, AclOperation operation, Resource resource) =>
        services.Authorizer?.Explain(Principal.Of(caller), AddressQuotas.Plain(caller.Address), operation, resource)
            is { Acl: not null } found ? found.IsAllowed : null;

    public void AuditChange(CallerIdentity caller, string resource, string details) => services.Auditor?.Changed(
        ClientOf(caller), new AuditedChange(resource, details, Protocol.ErrorCode.None));

    public void AuditDenial(CallerIdentity caller, AclOperation operation, Resource resource, string reason) =>
        services.Auditor?.Refused(ClientOf(caller), operation, resource, reason);

    private AuditedClient ClientOf(CallerIdentity caller) => new AuditedClient(
        Principal.Of(caller), AddressQuotas.Plain(caller.Address), listener.Name, null, AuditedClient.Http).From(caller.Origin);

    private void Record(IPAddress from, string? failure)
    {
        if (failure is null)
        {
            services.Metrics.LoggedIn();
            return;
        }

        services.Metrics.LoginFailed();
        var client = new ConnectionInfo(0, listener, new IPEndPoint(AddressQuotas.Plain(from), 0), CancellationToken.None);
        NetworkTrace.LoginFailed(services.Logger, client, $"{failure} (over HTTP, AMQP or MQTT)");
        services.Failures.OnConnectionFailed(ClientFailureKind.Authentication, "HTTP, AMQP or MQTT", client.Remote.Address, failure);
    }
}
