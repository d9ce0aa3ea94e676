using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Api;

/// <summary>The routes for the states of connectors and tasks, and for their active topics (KIP-558).</summary>
internal static class LifecycleRoutes
{
    private const string Connector = ConnectorRoutes.Connector;

    public static ConnectRoute[] All =>
    [
        new("GET", $"{Connector}/status", "Returns the states of a connector and its tasks.", static async call =>
            ConnectorViews.Status(call.Worker, await call.FindAsync($"No status found for connector {call.Name}").ConfigureAwait(false))),
        new("GET", Connector + "/tasks/{task}/status", "Returns the state of a task.", GetTaskStatusAsync),
        new("PUT", $"{Connector}/pause", "Pauses a connector's tasks.", static call => SetTargetAsync(call, TargetState.Paused)),
        new("PUT", $"{Connector}/resume", "Resumes a paused or stopped connector.",
            static call => SetTargetAsync(call, TargetState.Started)),
        new("PUT", $"{Connector}/stop", "Shuts down a connector's tasks.", static call => SetTargetAsync(call, TargetState.Stopped)),
        new("POST", $"{Connector}/restart", "Restarts a connector.", RestartAsync) { Query = ["includeTasks", "onlyFailed"] },
        new("POST", Connector + "/tasks/{task}/restart", "Restarts a task.", RestartTaskAsync),
        new("GET", $"{Connector}/topics", "Lists the topics that a connector has used.", ListTopicsAsync),
        new("PUT", $"{Connector}/topics/reset", "Clears the list of topics that a connector has used.", ResetTopicsAsync),
    ];

    private static async Task<(UnitId Unit, UnitStatus Status)> FindTaskAsync(ConnectCall call, string missing)
    {
        var task = call.Request.Route("task");
        missing = $"{missing} {call.Name}-{task}";
        var found = call.Worker.StatusesOf(await call.FindAsync(missing).ConfigureAwait(false))
            .FindAll(one => one.Unit.Task?.ToString(CultureInfo.InvariantCulture) == task);
        return found is [var only] ? only : throw ConnectCall.NotFound(missing);
    }

    private static async Task<JsonNode?> GetTaskStatusAsync(ConnectCall call)
    {
        var (unit, status) = await FindTaskAsync(call, "No status found for task").ConfigureAwait(false);
        return ConnectorViews.Status(unit, status);
    }

    private static async Task<JsonNode?> SetTargetAsync(ConnectCall call, TargetState target)
    {
        var noTasks = target == TargetState.Stopped ? ConfigRecord.Tasks(call.Name, []) : [];
        await call.ChangeAsync(
            connector => connector.Target == target ? [] : [.. noTasks, ConfigRecord.Target(call.Name, target)],
            $"Unknown connector {call.Name}").ConfigureAwait(false);
        return call.Respond(target == TargetState.Stopped ? 204 : 202);
    }

    private static async Task<JsonNode?> RestartAsync(ConnectCall call)
    {
        var (includeTasks, onlyFailed) = (call.Flag("includeTasks"), call.Flag("onlyFailed"));
        var connector = await call.FindAsync($"Unknown connector: {call.Name}").ConfigureAwait(false);
        if (!includeTasks && !onlyFailed)
        {
            return await RestartUnitAsync(call, call.Worker.StatusesOf(connector)[0]).ConfigureAwait(false);
        }

        var plan = ConnectorViews.Status(
            call.Worker, connector,
            (unit, status) => (includeTasks || unit.Task is null) && (!onlyFailed || status.State == UnitStatus.Failed));
        await call.ChangeAsync(_ => [ConfigRecord.Restart(call.Name, includeTasks, onlyFailed)]).ConfigureAwait(false);
        return call.Respond(202, plan);
    }

    private static async Task<JsonNode?> RestartTaskAsync(ConnectCall call) =>
        await RestartUnitAsync(call, await FindTaskAsync(call, "Unknown task:").ConfigureAwait(false)).ConfigureAwait(false);

    private static async Task<JsonNode?> RestartUnitAsync(ConnectCall call, (UnitId Unit, UnitStatus Status) target)
    {
        var replies = await call.Worker.BroadcastAsync(WorkerCommand.Restart, target.Unit, call.Cancellation).ConfigureAwait(false);
        return replies.Contains((target.Status.WorkerId, null))
            ? throw new ServiceException(409, "NODE_UNAVAILABLE", $"The worker {target.Status.WorkerId} is unreachable. Retry the request.")
            : call.Respond(204);
    }

    private static async Task<JsonNode?> ListTopicsAsync(ConnectCall call)
    {
        Require(call.Worker.Host.Options.TopicTracking, "Topic tracking is disabled.");
        await call.ReadAsync().ConfigureAwait(false);
        var topics = call.Worker.Store.Statuses.TopicsOf(call.Name);
        return new JsonObject { [call.Name] = new JsonObject { ["topics"] = topics.ToJsonArray() } };
    }

    private static async Task<JsonNode?> ResetTopicsAsync(ConnectCall call)
    {
        Require(call.Worker.Host.Options.TopicTracking, "Topic tracking is disabled.");
        Require(call.Worker.Host.Options.TopicTrackingReset, "Topic tracking reset is disabled.");
        await call.ReadAsync().ConfigureAwait(false);
        await call.Worker.BroadcastAsync(WorkerCommand.ResetTopics, new(call.Name), call.Cancellation).ConfigureAwait(false);
        return call.Respond(202);
    }

    private static void Require(bool isEnabled, string message)
    {
        if (!isEnabled)
        {
            throw new ServiceException(403, "DISABLED", message);
        }
    }
}
