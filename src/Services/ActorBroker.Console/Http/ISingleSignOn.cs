using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>Logs users in through an identity provider.</summary>
internal interface ISingleSignOn : IAsyncDisposable
{
    /// <summary>Gets the URL that starts a login.</summary>
    string LoginUrl { get; }

    /// <summary>Redirects the browser to the provider.</summary>
    Task StartLoginAsync(HttpContext http, string? returnPath);

    /// <summary>Handles the provider's response, and opens the session.</summary>
    Task CompleteLoginAsync(HttpContext http);

    /// <summary>Returns why this browser's last login failed, once.</summary>
    string? TakeFailure(HttpContext http);
}
