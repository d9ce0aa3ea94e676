using System.Text.Json;
using ActorBroker.SchemaRegistry.Decisions;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Writes responses with Confluent's media types and error codes.</summary>
internal static class RegistryResponses
{
    public static readonly string[] MediaTypes =
        ["application/vnd.schemaregistry.v1+json", "application/vnd.schemaregistry+json", "application/json"];

    public static Task WriteAsync(HttpContext http, byte[] body)
    {
        http.Response.ContentType = Negotiate(http.Request.Headers.Accept.ToString());
        http.Response.ContentLength = body.Length;
        return http.Response.Body.WriteAsync(body).AsTask();
    }

    public static ServiceException ProblemOf(RegistryRejection rejection) => new(
        (int)rejection.Code / 100, JsonNamingPolicy.SnakeCaseUpper.ConvertName(rejection.Code.ToString()), rejection.Message)
    {
        Code = (int)rejection.Code,
    };

    public static Task WriteErrorAsync(HttpContext http, ServiceException problem)
    {
        var code = problem.Code ?? problem.Status switch
        {
            401 or 403 => (problem.Status * 100) + 1,
            413 => (int)(problem.Error == "JSON_TOO_DEEP" ? RegistryCode.InvalidSchema : RegistryCode.TooLarge),
            var status => status,
        };
        http.Response.StatusCode = code < 1000 ? code : code / 100;
        return WriteAsync(http, RegistryApiJson.Serialize(new RegistryErrorBody(code, $"{problem.Message} {problem.Hint}".TrimEnd())));
    }

    /// <summary>Never rejects a header: Java's default one is malformed.</summary>
    private static string Negotiate(string accept) =>
        accept is "" or "*/*" || accept == MediaTypes[0] || !MediaTypeHeaderValue.TryParseList([accept], out var accepted)
            ? MediaTypes[0]
            : MediaTypes.MaxBy(type => accepted.Where(one => one.MediaType.Equals(type, StringComparison.OrdinalIgnoreCase))
                .Sum(static one => one.Quality ?? 1))!;
}
