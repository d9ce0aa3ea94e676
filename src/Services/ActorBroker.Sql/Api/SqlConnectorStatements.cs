using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Api;

/// <summary>Executes the statements for connectors through Connect's API, which authorizes, audits and masks secrets.</summary>
internal sealed class SqlConnectorStatements(SqlApiSession session)
{
    private const string Connectors = "/connectors";
    private const string ClassSetting = "connector.class";

    public async Task<SqlEntity> CreateAsync(CreateConnectorStatement create)
    {
        var name = create.Name.Value;
        if (create.IfNotExists && (await ListNamesAsync()).Contains(name))
        {
            return SqlEntity.Skipped($"The connector {name} already exists.");
        }

        var config = create.Properties.Where(static property => property.Value is not null)
            .ToDictionary(static property => property.Name, static property => property.ValueText);
        var info = await CallAsync("POST", Connectors, new { name, config });
        var declared = create.IsSource ? "source" : "sink";
        return new("connector_info", new { info })
        {
            Warning = (string?)info["type"] == declared ? null : $"The connector {name} is a {info["type"]}, not a {declared}.",
        };
    }

    public async Task<SqlEntity> DropAsync(DropConnectorStatement drop)
    {
        if (await FindAsync(drop.Name, required: !drop.IfExists) is not { } name)
        {
            return SqlEntity.Skipped($"The connector {drop.Name} does not exist.");
        }

        await CallAsync("DELETE", PathOf(name));
        return new("drop_connector", new { connectorName = name });
    }

    public async Task<SqlEntity> DescribeAsync(SqlName connector)
    {
        var name = (await FindAsync(connector, required: true))!;
        var topics = (await CallAsync("GET", $"{PathOf(name)}/topics"))[name]!["topics"]!.AsArray().GetValues<string>().ToList();
        return new("connector_description", new
        {
            connectorClass = (await CallAsync("GET", $"{PathOf(name)}/config"))[ClassSetting],
            status = await CallAsync("GET", $"{PathOf(name)}/status"),
            sources = await new SqlDescriptions(session)
                .DescribeAsync(session.VisibleSources.Where(source => topics.Contains(source.Topic)), extended: false),
            topics,
        });
    }

    public async Task<SqlEntity> ShowAsync(ShowTarget target)
    {
        if (target == ShowTarget.ConnectorPlugins)
        {
            var plugins = (await CallAsync("GET", "/connector-plugins")).AsArray()
                .Select(static plugin => new { className = plugin!["class"], type = plugin["type"], version = plugin["version"] });
            return new("connector_plugins_list", new { connectorsPlugins = plugins });
        }

        var connectors =
            from connector in (await CallAsync("GET", $"{Connectors}?expand=status&expand=info")).AsObject()
            let info = connector.Value!["info"]!
            let type = (string?)info["type"]
            where target == ShowTarget.Connectors || type == (target == ShowTarget.SourceConnectors ? "source" : "sink")
            let state = StateOf(connector.Value!["status"]!)
            select new { name = connector.Key, type, className = info["config"]![ClassSetting], state };
        return new("connector_list", new { connectors });
    }

    private static string PathOf(string name) => $"{Connectors}/{Uri.EscapeDataString(name)}";

    private static string StateOf(JsonNode status)
    {
        const string Running = "RUNNING";
        var state = $"{status["connector"]!["state"]}";
        var tasks = status["tasks"]!.AsArray();
        var running = tasks.Count(static task => (string?)task!["state"] == Running);
        var health = running == 0 && tasks.Count > 0 ? "WARNING" : Running;
        return state == Running ? $"{health} ({running}/{tasks.Count} tasks RUNNING)" : state;
    }

    private async Task<List<string>> ListNamesAsync() => [.. (await CallAsync("GET", Connectors)).AsArray().GetValues<string>()];

    /// <summary>Also tries the name as it was written, because connectors created elsewhere are rarely in upper case.</summary>
    private async Task<string?> FindAsync(SqlName name, bool required)
    {
        var names = await ListNamesAsync();
        var found = Array.Find([name.Value, name.Written], names.Contains);
        return found is null && required
            ? throw new SqlException($"The connector {name} does not exist.{SqlSuggestions.DidYouMean(name.Value, names)}", name.Span)
            : found;
    }

    private async Task<JsonNode> CallAsync(string method, string target, object? body = null)
    {
        var context = session.Server.Context;
        if (!context.Options.Connect.Enabled)
        {
            throw new SqlException("Connect is disabled on this node. Set connect.enabled = true.");
        }

        var call = new ServiceCall(session.Caller, method, target, body is null ? [] : JsonSerializer.SerializeToUtf8Bytes(body));
        var (status, response) = await context.Services.CallAsync("connect", context.NodeId, call, session.Cancellation);
        var json = response is [(byte)'{' or (byte)'[', ..] ? JsonNode.Parse(response)! : new JsonObject();
        return status switch
        {
            < 300 => json,
            400 => throw new SqlException($"{json["message"]}"),
            403 => throw new ServiceException(status, "CLUSTER_AUTHORIZATION_FAILED", $"{json["message"]}"),
            _ => throw new ServiceException(
                status, "CONNECT_FAILED", (string?)json["message"] ?? $"Connect responded with status {status}."),
        };
    }
}
