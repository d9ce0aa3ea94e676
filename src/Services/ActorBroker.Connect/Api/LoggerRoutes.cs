using System.Text.Json.Nodes;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Api;

/// <summary>The routes for log levels (KIP-495, KIP-976).</summary>
internal static class LoggerRoutes
{
    private const string Logger = "/admin/loggers/{logger}";

    public static ConnectRoute[] All =>
    [
        new("GET", "/admin/loggers", "Lists Connect's loggers on this worker.", List),
        new("GET", Logger, "Returns a logger's level.", static call =>
            List(call)[call.Request.Route("logger")] ?? throw ConnectCall.NotFound($"Logger {call.Request.Route("logger")} not found.")),
        new("PUT", Logger, "Sets the level of a logger and those below it.", SetAsync) { Query = ["scope"], HasBody = true },
    ];

    private static JsonObject List(ConnectCall call) => new(call.Worker.Loggers.All.Select(static logger =>
        KeyValuePair.Create(logger.Name, (JsonNode?)new JsonObject { ["level"] = logger.Level, ["last_modified"] = logger.ModifiedMs })));

    private static async Task<JsonNode?> SetAsync(ConnectCall call)
    {
        var (name, loggers) = (call.Request.Route("logger"), call.Worker.Loggers);
        var text = ConnectorInput.ReadSettings(await call.ReadJsonAsync().ConfigureAwait(false)).GetValueOrDefault("level")
            ?? throw ConnectorEditor.BadRequest("The body must have a level, such as DEBUG.");
        var level = WorkerLoggers.ParseLevel(text) ?? throw ConnectCall.NotFound($"invalid log level '{text}'.");
        if (loggers.Count >= WorkerLoggers.MaxLevels && !List(call).ContainsKey(name))
        {
            throw ConnectorEditor.BadRequest($"The worker already has {WorkerLoggers.MaxLevels} loggers.");
        }

        if (!"cluster".Equals(call.Query("scope"), StringComparison.OrdinalIgnoreCase))
        {
            return loggers.Set(name, level, call.Worker.Host.Time.GetUtcNow()).ToJsonArray();
        }

        await call.Worker.Store.WriteAsync(_ => [ConfigRecord.Logger(name, text.ToUpperInvariant())], call.Cancellation)
            .ConfigureAwait(false);
        return call.Respond(204);
    }
}
