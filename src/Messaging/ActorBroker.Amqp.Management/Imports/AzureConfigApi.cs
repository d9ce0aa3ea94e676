using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Amqp.Management.Routes;
using ActorBroker.Azure.Administration.Emulator;

namespace ActorBroker.Amqp.Management.Imports;

/// <summary>The routes that import and export Service Bus entities: as an emulator's Config.json, or as entries of <c>apply</c>.</summary>
internal static class AzureConfigApi
{
    public static ManagementRoute[] Routes =>
    [
        new("POST", "azure-config", "Imports the configuration file of an Azure emulator, and lists each result.", ImportAsync)
        {
            Query = ["dry_run", ProgressResponse.Parameter],
        },
        new("GET", "service-bus", "Exports the entities of Service Bus and Event Grid, without their secrets.", ExportAsync),
        new("POST", "service-bus", "Creates or updates a list of exported entities, and lists each result.", DeclareAsync)
        {
            Query = ["dry_run", "reset", ProgressResponse.Parameter],
        },
        new("POST", "event-grid", "Creates or replaces Event Grid topics and subscriptions, and lists each result.", DeclareGridAsync)
        {
            Query = ["dry_run", ProgressResponse.Parameter],
        },
    ];

    private static EntityDeclarations FormatOf(ManagementCall call) => new(new(call.Service.Context.Options), call.Service.Shared.NowMs);

    private static Task ExportAsync(ManagementCall call)
    {
        var entities = QueueApi.Visible(call).Where(static queue => queue.Kind.HasBusOperations)
            .Select(static queue => queue.Bus!).ToList();
        return call.WriteAsync(new JsonObject
        {
            ["entities"] = new JsonArray([.. entities.Where(static entity => entity.Grid is null).Select(FormatOf(call).Write)]),
            ["event_grid"] = new JsonArray([.. entities.Where(static entity => entity.Grid is not null).Select(GridDeclarations.Write)]),
            ["omitted_keys"] = entities.Sum(static entity => entity.Keys?.Count ?? 0),
        });
    }

    private static async Task DeclareAsync(ManagementCall call)
    {
        var (format, resets) = (FormatOf(call), call.QueryFlag("reset"));
        var entries = ConfigValue.Parse(await call.Request.ReadBodyAsync()) with { Place = "serviceBus" };
        await RunAsync(call, new(call.Service, call.Caller, entries.Items.Select(entry => format.Read(entry, resets)).ToList()));
    }

    private static async Task DeclareGridAsync(ManagementCall call)
    {
        var entries = ConfigValue.Parse(await call.Request.ReadBodyAsync()) with { Place = "eventGrid" };
        await RunAsync(call, new(call.Service, call.Caller, entries.Items.Select(GridDeclarations.Read).ToList()));
    }

    private static async Task ImportAsync(ManagementCall call) =>
        await RunAsync(call, new(call.Service, call.Caller, await call.Request.ReadBodyAsync()));

    private static async Task RunAsync(ManagementCall call, EmulatorImport import)
    {
        var (isDryRun, progress) = (call.QueryFlag("dry_run"), new ProgressResponse(call));
        using var cancellation = call.Request.CreateStreamCancellation();
        var running = import.RunAsync(isDryRun, cancellation.Token);
        await progress.FollowAsync(running, () => import.Progress);
        var (results, report) = (await running, new JsonObject { ["dry_run"] = isDryRun });
        foreach (var outcome in Enum.GetValues<ImportOutcome>())
        {
            report[NameOf(outcome)] = results.Count(one => one.Outcome == outcome);
        }

        report["entities"] = new JsonArray([.. results.Select(Write)]);
        report["unused"] = new JsonArray([.. import.Unused.Select(static place => (JsonNode)place)]);
        await call.WriteAsync(report);
    }

    private static JsonObject Write(ImportedItem item)
    {
        var view = ConfigValue.ObjectOf(
            ("kind", item.Kind), ("name", item.Name), ("result", NameOf(item.Outcome)), ("url", item.Url), ("warning", item.Warning));
        view.Insert(3, "detail", item.Detail);
        return view;
    }

    private static string NameOf(ImportOutcome outcome) => outcome.ToString().ToLowerInvariant();
}
