using ActorBroker.Model.Services;

namespace ActorBroker.WebConsole.Http;

/// <summary>A login whose lifetime and groups an identity provider controls. Implementations are thread-safe.</summary>
internal interface IProviderLogin
{
    /// <summary>Gets a credential with the current groups. It is valid until they change or the login ends.</summary>
    VerifiedCredential Credential { get; }

    bool IsActive { get; }

    /// <summary>Gets the URL that logs the browser out at the provider; null if there is none.</summary>
    string? LogoutUrl { get; }

    /// <summary>Keeps renewing the login until the provider ends it or the session is closed.</summary>
    Task RenewAsync(CancellationToken closed);
}
