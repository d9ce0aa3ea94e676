using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Azure.Administration.Emulator;

namespace ActorBroker.Amqp.Management.Imports;

/// <summary>The route that imports the Config.json of Microsoft's emulators.</summary>
internal static class AzureConfigApi
{
    public static ManagementRoute[] Routes =>
    [
        new("POST", "azure-config", "Imports the Config.json of a Service Bus or Event Hubs emulator, and lists each result.", ImportAsync)
        {
            Query = ["dry_run", ProgressResponse.Parameter],
        },
    ];

    private static async Task ImportAsync(ManagementCall call)
    {
        var (isDryRun, progress) = (call.QueryFlag("dry_run"), new ProgressResponse(call));
        var import = new EmulatorImport(call.Service, call.Caller, await call.Request.ReadBodyAsync());
        using var cancellation = call.Request.CreateStreamCancellation();
        var running = import.RunAsync(isDryRun, cancellation.Token);
        await progress.FollowAsync(running, () => import.Progress);
        var (results, report) = (await running, new JsonObject { ["dry_run"] = isDryRun });
        foreach (var outcome in Enum.GetValues<ImportOutcome>())
        {
            report[NameOf(outcome)] = results.Count(one => one.Outcome == outcome);
        }

        report["entities"] = new JsonArray(
        [
            .. results.Select(static one =>
                new JsonObject { ["kind"] = one.Kind, ["name"] = one.Name, ["result"] = NameOf(one.Outcome), ["detail"] = one.Detail }),
        ]);
        await call.WriteAsync(report);
    }

    private static string NameOf(ImportOutcome outcome) => outcome.ToString().ToLowerInvariant();
}
