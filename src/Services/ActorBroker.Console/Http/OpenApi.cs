using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>The documentation of the API in the form of OpenAPI 3.1, made from its routes. The page does without it: it takes much to describe all types.</summary>
internal static class OpenApi
{
    private const string Json = "application/json";

    /// <summary>Adds <c>GET /openapi.json</c>, which describes all routes that the table has when it is first asked.</summary>
    public static void Map(RouteTable routes)
    {
        var document = new Lazy<byte[]>(() => Encoding.UTF8.GetBytes(Describe(routes.Routes).ToJsonString()));
        routes.Open(new Route("GET", "/openapi.json", "What this API has.", RouteKind.Reads, null, null, request => AnswerAsync(request, document.Value)) { IsOpen = true });
    }

    private static Task AnswerAsync(ConsoleRequest request, byte[] document)
    {
        var response = request.Http.Response;
        response.ContentType = Json;
        response.ContentLength = document.Length;
        response.Headers.CacheControl = "no-cache";
        return response.Body.WriteAsync(document, request.Cancellation).AsTask();
    }

    private static JsonObject Describe(IEnumerable<Route> routes)
    {
        var paths = new JsonObject();
        foreach (var path in routes.GroupBy(static route => route.Path))
        {
            paths[$"/api/v1{path.Key}"] = new JsonObject(path.Select(static route => KeyValuePair.Create<string, JsonNode?>(route.Method.ToLowerInvariant(), Operation(route))));
        }

        return new JsonObject
        {
            ["openapi"] = "3.1.0",
            ["info"] = new JsonObject { ["title"] = "ActorBroker console", ["version"] = "1" },
            ["paths"] = paths,
        };
    }

    private static JsonObject Operation(Route route)
    {
        var answer = new JsonObject { ["description"] = route.Answer is null ? "A stream or a file" : "The answer" };
        if (route.Answer is not null)
        {
            answer["content"] = Content(route.Answer());
        }

        var operation = new JsonObject { ["summary"] = route.Summary, ["responses"] = new JsonObject { ["200"] = answer } };
        var parameters = route.ValueNames.Select(static name => Parameter(name, "path")).Concat(route.QueryNames.Select(static name => Parameter(name, "query"))).ToArray();
        if (parameters.Length > 0)
        {
            operation["parameters"] = new JsonArray(parameters);
        }

        if (route.Body is not null)
        {
            operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = Content(route.Body()) };
        }

        return operation;
    }

    private static JsonNode Parameter(string name, string place) =>
        new JsonObject { ["name"] = name, ["in"] = place, ["required"] = place == "path", ["schema"] = new JsonObject { ["type"] = "string" } };

    private static JsonObject Content(JsonTypeInfo type) => new() { [Json] = new JsonObject { ["schema"] = type.GetJsonSchemaAsNode() } };
}
