using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Cluster;

/// <summary><c>api-versions</c>, with the options and the output of kafka-broker-api-versions.</summary>
internal sealed class ApiVersionsCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();

    public static Command Build(CommandContext context)
    {
        var self = new ApiVersionsCommand(context);
        var command = new Command("api-versions", "Show the Kafka API versions that each broker supports.") { self.access, self.json };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        await using var admin = access.Admin(arguments);
        var found = await admin.DescribeApiVersionsAsync(cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(found.Select(static broker => new
            {
                Broker = broker.Key.NodeId, broker.Key.Host, broker.Key.Port, Apis = broker.Value.Select(static api => new { Name = api.Key.ToString(), Key = (short)api.Key, Min = api.MinVersion, Max = api.MaxVersion }),
            }));
            return ExitCode.Ok;
        }

        foreach (var (broker, apis) in found)
        {
            context.Line($"{broker.Host}:{broker.Port} (id: {broker.NodeId} rack: {broker.Rack ?? "null"} isFenced: false) -> (");
            context.Line(string.Join(",\n", apis.Select(static api => $"\t{Line(api)}")));
            context.Line(")");
        }

        return ExitCode.Ok;
    }

    private static string Line(ApiVersionListing api)
    {
        var range = api.MinVersion == api.MaxVersion ? $"{api.MinVersion}" : $"{api.MinVersion} to {api.MaxVersion}";
        return Enum.IsDefined(api.Key) && ApiCatalog.Get(api.Key) is var known
            ? $"{api.Key}({(short)api.Key}): {range} [usable: {Math.Min(api.MaxVersion, known.MaxStableVersion)}]"
            : $"UNKNOWN({(short)api.Key}): {range}";
    }
}
