using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Security;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Api;

/// <summary>The routes that list, create, configure and delete connectors.</summary>
internal static class ConnectorRoutes
{
    public const string Connector = "/connectors/{connector}";

    public static ConnectRoute[] All =>
    [
        new("GET", "/connectors", "Lists the connectors, optionally with status, info or metrics.", ListAsync) { Query = ["expand"] },
        new("POST", "/connectors", "Creates a connector.", CreateAsync) { HasBody = true },
        new("GET", Connector, "Returns a connector's settings, tasks and type.",
            static async call => ConnectorViews.Info(call.Worker, await call.FindAsync().ConfigureAwait(false))),
        new("DELETE", Connector, "Deletes a connector, and keeps its offsets.", DeleteAsync),
        new("GET", $"{Connector}/config", "Returns a connector's settings, with secrets masked.",
            static async call => ConnectorViews.Settings(call.Worker, (await call.FindAsync().ConfigureAwait(false)).RequireSettings())),
        new("PUT", $"{Connector}/config", "Creates a connector, or replaces its settings.", PutAsync) { HasBody = true },
        new("PATCH", $"{Connector}/config", "Changes some settings. A null removes a setting.", PatchAsync) { HasBody = true },
        new("GET", $"{Connector}/tasks", "Returns the settings of a connector's tasks.", ListTasksAsync),
        new("POST", $"{Connector}/tasks", "Internal to Java workers. It always fails.", RejectJavaWorker),
        new("PUT", $"{Connector}/fence", "Internal to Java workers. It always fails.", RejectJavaWorker),
    ];

    private static JsonNode RejectJavaWorker(ConnectCall call) => throw ConnectorEditor.BadRequest(
        call.Request.Http.Request.Headers.ContainsKey("X-Connect-Authorization")
            ? "Java workers cannot form a cluster with this worker."
            : "Internal request missing required signature");

    private static async Task<JsonNode?> ListAsync(ConnectCall call)
    {
        var connectors = (await call.ReadAsync().ConfigureAwait(false)).Connectors
            .Where(connector => call.Access.Allows(AclOperation.DescribeConfigs, connector.Name)).ToList();
        var expand = call.Request.Http.Request.Query["expand"];
        if (expand.Count == 0)
        {
            return connectors.Select(static connector => connector.Name).ToJsonArray();
        }

        var metrics = expand.Contains("metrics") ? await MonitoringRoutes.MeasureAsync(call, connectors).ConfigureAwait(false) : null;
        return new JsonObject(connectors.Select((connector, index) => KeyValuePair.Create(connector.Name, (JsonNode?)new JsonObject
        {
            ["status"] = expand.Contains("status") ? ConnectorViews.Status(call.Worker, connector) : null,
            ["info"] = expand.Contains("info") ? ConnectorViews.Info(call.Worker, connector) : null,
            ["metrics"] = metrics?[index],
        }.WithoutNulls())));
    }

    private static async Task<JsonNode?> CreateAsync(ConnectCall call)
    {
        var (name, settings, target) = ConnectorInput.Parse(await call.ReadJsonAsync().ConfigureAwait(false));
        call.Access.Demand(AclOperation.AlterConfigs, name);
        return Saved(call, await call.Editor.CreateAsync(name, settings, target).ConfigureAwait(false));
    }

    private static async Task<JsonNode?> PutAsync(ConnectCall call)
    {
        var settings = ConnectorInput.ReadSettings(await call.ReadJsonAsync().ConfigureAwait(false));
        return Saved(call, await call.Editor.SaveAsync(call.Name, _ => settings).ConfigureAwait(false));
    }

    private static async Task<JsonNode?> PatchAsync(ConnectCall call)
    {
        // The patch applies to the masked settings, so that it cannot redirect a stored secret either.
        var patch = await call.ReadJsonAsync().ConfigureAwait(false);
        return Saved(call, await call.Editor.SaveAsync(call.Name, Patch).ConfigureAwait(false));

        Dictionary<string, string> Patch(StoredConnector? existing) =>
            ConnectorInput.ReadSettings(patch, new SecretSettings(call.Worker.Catalog, call.Require(existing).RequireSettings()).Masked);
    }

    private static JsonNode? Saved(ConnectCall call, (StoredConnector Connector, bool IsNew) saved)
    {
        if (saved.IsNew)
        {
            call.Request.Http.Response.Headers.Location = $"{call.Request.BaseUrl}/connectors/{Uri.EscapeDataString(saved.Connector.Name)}";
        }

        return call.Respond(saved.IsNew ? 201 : 200, ConnectorViews.Info(call.Worker, saved.Connector));
    }

    private static async Task<JsonNode?> DeleteAsync(ConnectCall call)
    {
        await call.ChangeAsync(connector => [.. call.Worker.EraseSecrets(connector, 0), .. ConfigRecord.Deletion(connector.Name)])
            .ConfigureAwait(false);
        call.Worker.Store.Statuses.ResetTopics(call.Name);
        return call.Respond(204);
    }

    private static async Task<JsonNode?> ListTasksAsync(ConnectCall call)
    {
        var connector = await call.FindAsync().ConfigureAwait(false);
        return connector.Tasks.Select((settings, task) => new JsonObject
        {
            ["id"] = ConnectorViews.TaskId(connector, task), ["config"] = ConnectorViews.TaskSettings(call.Worker, settings),
        }).ToJsonArray();
    }
}
