using ActorBroker.Diagnosis;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>The value with which a node runs, and its source.</summary>
/// <param name="Value">Null for a secret, and for a key that is ignored.</param>
/// <param name="Source">default, fixed, file, variable, option or dynamic.</param>
/// <param name="Place">The file and line, variable or option; the scope of a dynamic change; or the kind of default.</param>
/// <param name="Note">Why the value has no effect, or differs from the one that was written.</param>
internal sealed record NodeSettingRow(
    string Name, string? Value, string Source, string? Place, string? Default, string? KafkaName, bool Secret, string? Note);

/// <summary>Serves the effective settings of any node.</summary>
internal static class NodeSettingsEndpoint
{
    public static void Map(RouteTable routes) => routes.Get(
        "/nodes/{id}/settings", "Lists a node's effective settings with their sources, including those of Akka.NET.",
        static () => ClusterJson.Default.IReadOnlyListNodeSettingRow, ReadAsync);

    private static async Task<IReadOnlyList<NodeSettingRow>> ReadAsync(ConsoleRequest request)
    {
        var id = request.RouteNumber("id");
        var reports = await NodeSettingsReader.TryReadAsync(request.User.Admin, id, request.Cancellation).ConfigureAwait(false);
        if (reports is [])
        {
            throw ProblemException.NotFound($"Node {id} does not exist.");
        }

        var settings = reports?[0].Settings;
        ProblemException.ThrowIf(
            settings is null ? ErrorCode.BrokerNotAvailable : ErrorCode.None,
            $"Node {id} did not report its settings. It is down or unreachable, or a node runs release 1.0.0 or earlier.");
        return
        [
            .. settings!.Select(static one =>
                new NodeSettingRow(one.Name, one.Value, one.Source, one.Place, one.Default, one.KafkaName, one.IsSecret, one.Note)),
        ];
    }
}
