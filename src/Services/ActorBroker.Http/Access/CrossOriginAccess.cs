using ActorBroker.Model.Options;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace ActorBroker.Http.Access;

/// <summary>Lets the pages of configured origins call a service (CORS). They send a password or token, never a cookie.</summary>
internal sealed class CrossOriginAccess(HttpOptions options)
{
    private readonly CorsService service = new(Options.Create(new CorsOptions()), NullLoggerFactory.Instance);

    private readonly CorsPolicy policy = new CorsPolicyBuilder([.. options.CorsOrigins])
        .WithMethods([.. options.CorsMethods.DefaultIfEmpty("*")])
        .WithHeaders([.. options.CorsHeaders.DefaultIfEmpty("*")])
        .WithExposedHeaders("Kafka-Next-Offset", "Location", "Retry-After", "WWW-Authenticate")
        .SetPreflightMaxAge(TimeSpan.FromMinutes(10))
        .Build();

    public static bool IsPreflight(HttpRequest request) =>
        HttpMethods.IsOptions(request.Method) && request.Headers.AccessControlRequestMethod.Count > 0;

    /// <summary>Returns whether the request comes from an allowed origin, and if so writes the response's CORS headers.</summary>
    public bool Admit(HttpContext http, bool hasCertificate)
    {
        var request = http.Request;
        if ((string?)request.Headers.Origin is not { Length: > 0 } origin)
        {
            return false;
        }

        // A browser adds a certificate or a remembered password by itself, so any site could act as its user without a preflight.
        var isAmbient = hasCertificate || request.Headers.Authorization.ToString().StartsWith("Basic", StringComparison.OrdinalIgnoreCase);
        var method = IsPreflight(request) ? request.Headers.AccessControlRequestMethod.ToString() : request.Method;
        var result = service.EvaluatePolicy(http, policy);
        if (!result.IsOriginAllowed || !(policy.AllowAnyMethod || policy.Methods.Contains(method))
            || (isAmbient && !policy.Origins.Contains(origin) && IsFormPost(request)))
        {
            return false;
        }

        service.ApplyResult(result, http.Response);
        return true;
    }

    /// <summary>Returns whether a browser sends the POST without a preflight.</summary>
    private static bool IsFormPost(HttpRequest request) => HttpMethods.IsPost(request.Method)
        && request.ContentType?.Split(';')[0].Trim().ToLowerInvariant()
            is null or "" or "text/plain" or "multipart/form-data" or "application/x-www-form-urlencoded";
}
