using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Security;

/// <summary>The security features that a node has enabled. Each is null for a console that does not run inside a node.</summary>
/// <param name="Authorizer">Whether ACLs are enforced.</param>
/// <param name="DelegationTokens">Whether the node has a secret key for delegation tokens.</param>
internal sealed record SecurityFeatures(bool? Authorizer, bool? DelegationTokens);

/// <summary>Lets the security pages explain a disabled feature instead of calling a route that must fail.</summary>
internal static class SecurityEndpoints
{
    public static void Map(RouteTable routes) => routes.Get(
        "/security", "Returns whether the node enforces ACLs and supports delegation tokens.",
        static () => SecurityJson.Default.SecurityFeatures,
        static request => Task.FromResult(request.Services.Host?.Options is { } options
            ? new SecurityFeatures(options.Authorizer.Enabled, options.DelegationTokens.SecretKey is not null)
            : new SecurityFeatures(null, null)));
}
