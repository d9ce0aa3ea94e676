using System.Text.Json.Nodes;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;
using ActorBroker.Model;

namespace ActorBroker.Connect.Herding;

/// <summary>Sends the requests of a verification to a source's task, and follows the task when it restarts or moves.</summary>
/// <param name="mayChange">Whether the caller may change the connector, and so clear the notices in its status.</param>
internal sealed class RunningSource(ConnectWorker worker, string connector, int waitMs, bool mayChange) : IRunningSource
{
    public const string Path = "/internal/source";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns whether a connector makes no progress until an operator acts.</summary>
    public static bool IsHalted(ConnectWorker worker, string name) => worker.Store.State.Find(name) is not { } stored
        || stored.Target != TargetState.Started || worker.StatusesOf(stored).Exists(static unit => unit.Status.HaltedAt is not null);

    /// <summary>Runs a request on this worker's task. The reply has a mark or an error, or is empty without such a task.</summary>
    public static async Task<JsonNode> ServeAsync(ConnectWorker worker, JsonNode request, CancellationToken cancellation)
    {
        var run = worker.Units.OfType<TaskUnit>().FirstOrDefault(task => task.Id.Connector == (string?)request["connector"])?.CurrentRun;
        if (run?.Instance is not IVerifiableSource source || run.Stopping.IsCancellationRequested)
        {
            return new JsonObject();
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, run.Stopping);
        try
        {
            return new JsonObject { ["mark"] = await ExecuteAsync(source, request, ended.Token).ConfigureAwait(false) };
        }
        catch (Exception error)
        {
            var isTemporary = error is OperationCanceledException || run.Stopping.IsCancellationRequested || RestartPolicy.IsOutage(error);
            return isTemporary ? [] : new JsonObject { ["error"] = run.Sanitize(error.Message) };
        }
    }

    public Task<long> CatchUpAsync(CancellationToken cancellation) => SendAsync(new() { ["command"] = "catch-up" }, cancellation);

    public Task RecaptureAsync(string table, IReadOnlyList<string?[]> keys, CancellationToken cancellation)
    {
        var list = new JsonArray([.. keys.Select(static key => new JsonArray([.. key.Select(static part => (JsonNode?)part)]))]);
        return SendAsync(new() { ["command"] = "recapture", ["table"] = table, ["keys"] = list }, cancellation);
    }

    public Task ReportEqualAsync(string? table, long mark, CancellationToken cancellation) =>
        mayChange ? SendAsync(new() { ["command"] = "verified", ["table"] = table, ["mark"] = mark }, cancellation) : Task.CompletedTask;

    private static async Task<long> ExecuteAsync(IVerifiableSource source, JsonNode request, CancellationToken cancellation)
    {
        switch ((string?)request["command"])
        {
            case "catch-up":
                return await source.CatchUpAsync(cancellation).ConfigureAwait(false);
            case "recapture":
                var keys = request["keys"]!.AsArray().Select(static key => key!.AsArray().Select(static part => (string?)part).ToArray());
                await source.RecaptureAsync((string)request["table"]!, [.. keys], cancellation).ConfigureAwait(false);
                return 0;
            case "verified":
                source.OnVerified((string?)request["table"], (long)request["mark"]!);
                return 0;
            default:
                throw new NotSupportedException("The task's worker does not support the request. Finish the upgrade first.");
        }
    }

    private async Task<long> SendAsync(JsonObject request, CancellationToken cancellation)
    {
        request["connector"] = connector;
        using var timeout = worker.Host.Time.Timeout(waitMs, cancellation);
        while (!timeout.Token.IsCancellationRequested && worker.Store.State.Find(connector) is { } stored && !IsHalted(worker, connector))
        {
            var host = worker.StatusesOf(stored).Find(static one => one.Unit.Task == 0).Status?.WorkerId;
            var reply = host is null or "" || host == worker.Store.Statuses.WorkerId
                ? await ServeAsync(worker, request, timeout.Token).ConfigureAwait(false)
                : await worker.Host.CallSourceAsync!(host, request, waitMs, cancellation).ConfigureAwait(false);
            if (reply is JsonObject { Count: > 0 })
            {
                return (long?)reply["mark"] ?? throw new InvalidOperationException($"The task of {connector} reported: {reply["error"]}");
            }

            await Task.Delay(RetryInterval, worker.Host.Time, cancellation).ConfigureAwait(false);
        }

        cancellation.ThrowIfCancellationRequested();
        throw new TimeoutException(IsHalted(worker, connector)
            ? $"Connector {connector} is not running, so its changes in flight are unknown. Resume or restart it."
            : $"Connector {connector} did not catch up within {waitMs / 1000} s. Check its status, or wait longer.");
    }
}
