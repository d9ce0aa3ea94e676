using System.Globalization;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;
using ActorBroker.Model.Budgets;
using ActorBroker.Services.Runtime;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Connect.Api;

/// <summary>The routes that compare a source with its topics and copies. They stream one JSON event on each line.</summary>
internal static class VerifyRoutes
{
    private const int DefaultWaitMs = 600_000;
    private const int DefaultMaxListed = 100;
    private const int MaxQueuedEvents = 64;

    /// <summary>The buffers with which the source, the topic or one copy is read and compared.</summary>
    private const int SideBytes = 8 << 20;

    private static readonly string[] Parameters = ["sink", "table", "ignore_column", "max_listed", "wait_ms"];
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    public static ConnectRoute[] All =>
    [
        Create("GET", "verify", "Compares a source's tables with their topics and copies."),
        Create("POST", "repair", "Compares a source's tables, and captures the differing keys again."),
    ];

    private static ConnectRoute Create(string method, string verb, string summary) =>
        new(method, $"{ConnectorRoutes.Connector}/{verb}", summary, call => StreamAsync(call, repairs: method == "POST"))
        {
            Query = Parameters,
            ReturnsRecords = true,
        };

    private static async Task<JsonNode?> StreamAsync(ConnectCall call, bool repairs)
    {
        using var ended = call.Request.CreateStreamCancellation();
        var events = Channel.CreateBounded<JsonObject>(MaxQueuedEvents);
        var job = await CreateJobAsync(call, repairs, line => events.Writer.WriteAsync(line, ended.Token)).ConfigureAwait(false);
        using var memory = new MemoryLease(job.Caller.Memory[MemoryUse.Queries]);
        memory.Demand((2L + job.Sinks.Count) * SideBytes);
        var response = call.Request.Http.Response;
        response.ContentType = "application/x-ndjson";
        response.Headers["X-Accel-Buffering"] = "no";
        using var progress =
            call.Worker.Host.Time.CreateTimer(_ => events.Writer.TryWrite(ProgressOf(job)), null, default, ProgressInterval);
        var running = new TaskThreads("verify").RunAsync(() => RunAsync(call.Worker.Runtime, job, ended.Token));
        try
        {
            for (JsonObject? line = null; (string?)line?["type"] != "result";)
            {
                line = await events.Reader.ReadAsync(ended.Token).ConfigureAwait(false);
                if ((string?)line["message"] is { } message)
                {
                    line["message"] = job.Sinks.Append(job.Source).Aggregate(message, static (text, setup) => setup.Redact(text));
                }

                await response.WriteAsync(ConfigRecord.Format(line) + "\n", ended.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The client sees that the result is missing. A repair that was interrupted is still audited.
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }

    private static JsonObject ProgressOf(VerifyJob job) =>
        new() { ["type"] = "progress", ["activity"] = job.Activity, ["rows"] = job.Rows, ["estimated_rows"] = job.EstimatedRows };

    private static async Task RunAsync(TaskRuntime runtime, VerifyJob job, CancellationToken cancellation)
    {
        var result = new JsonObject { ["type"] = "result", ["result"] = "incomplete" };
        try
        {
            await using var verifier = new PipelineVerifier(runtime, job, cancellation);
            result["result"] = await verifier.RunAsync().ConfigureAwait(true);
        }
        catch (Exception error)
        {
            result["message"] = error.Message;
        }

        await job.ReportAsync(result).ConfigureAwait(true);
    }

    private static async Task<VerifyJob> CreateJobAsync(ConnectCall call, bool repairs, Func<JsonObject, ValueTask> report)
    {
        var (worker, query) = (call.Worker, call.Request.Http.Request.Query);
        if (query.Keys.Except(Parameters).FirstOrDefault() is { } unknown)
        {
            throw ConnectorEditor.BadRequest($"The parameter {unknown} is unknown. Use {string.Join(", ", Parameters)}.");
        }

        var state = await call.ReadAsync().ConfigureAwait(false);
        var waitMs = Number("wait_ms", DefaultWaitMs);
        return new()
        {
            Source = Prepare(call.Name),
            Sinks = [.. List("sink").Select(Prepare)],
            Tables = List("table"),
            IgnoredColumns = List("ignore_column"),
            Repairs = repairs,
            MaxListed = Number("max_listed", DefaultMaxListed),
            WaitMs = waitMs,
            Caller = worker.Host.AccessOf(call.User),
            DemandRead = call.Access.DemandRecords,
            Task = new RunningSource(worker, call.Name, waitMs, call.Access.Allows(AclOperation.AlterConfigs, call.Name)),
            IsHalted = name => RunningSource.IsHalted(worker, name),
            Space = worker.Host.Space,
            ReportAsync = report,
        };

        string[] List(string name) => [.. query[name].OfType<string>().Distinct()];

        int Number(string name, int otherwise) => call.Query(name) is not { } text ? otherwise
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : throw ConnectorEditor.BadRequest($"The parameter {name} must be an integer that is not negative.");

        // The connector's settings open its database. The registry and the catalog are read as the caller.
        ConnectorSetup Prepare(string name)
        {
            call.Access.Demand(AclOperation.DescribeConfigs, name);
            var stored = call.Require(state.Find(name), $"Connector {name} not found");
            try
            {
                var setup = new PreparedConnector(worker, stored).RequireResolved().Setup;
                var services = worker.Host.ServicesOf(call.User);
                return setup with { Context = setup.Context with { Services = services, BufferLimitBytes = SideBytes } };
            }
            catch (PluginSettingsException error)
            {
                throw ConnectorEditor.BadRequest(error.Message);
            }
        }
    }
}
