using System.Text.Json.Nodes;
using ActorBroker.Cli.Connectors;

namespace ActorBroker.Cli.Declarations;

/// <summary>A connector as Connect shows it, with masked secrets.</summary>
/// <param name="State">running, paused or stopped. A failed or unassigned connector is meant to be running.</param>
internal sealed record ListedConnector(Dictionary<string, string> Config, string State);

/// <summary>Plans the changes to connectors, and has Connect validate each of them.</summary>
internal sealed class ConnectorPlanner(ConnectRestClient connect, ApplyPlan plan, CancellationToken cancellation)
{
    private const string Mask = DeclaredSecret.Mask;

    public static async Task<SortedDictionary<string, ListedConnector>> ListAsync(ConnectRestClient connect, CancellationToken cancellation)
    {
        var connectors = new SortedDictionary<string, ListedConnector>(StringComparer.Ordinal);
        foreach (var (name, found) in await connect.GetAsync<JsonObject>("connectors?expand=info&expand=status", cancellation))
        {
            var state = $"{found?["status"]?["connector"]?["state"]}".ToLowerInvariant();
            connectors[name] = new(
                (found?["info"]?["config"] as JsonObject ?? []).ToDictionary(static one => one.Key, static one => $"{one.Value}"),
                state is "paused" or "stopped" ? state : "running");
        }

        return connectors;
    }

    public async Task PlanAsync(List<DeclaredConnector> connectors)
    {
        var existing = await ListAsync(connect, cancellation);
        foreach (var connector in connectors)
        {
            existing.Remove(connector.Name, out var found);
            await plan.TryAsync(connector.Line, $"connector {connector.Name}", () => PlanConnectorAsync(connector, found));
        }

        foreach (var name in existing.Keys.Where(_ => plan.Prunes))
        {
            plan.Add(new(PlannedAction.Delete, "connector", name, token =>
                connect.SendAsync(HttpMethod.Delete, ConnectRestClient.PathOf(name), null, token)));
        }
    }

    private static JsonObject ToJson(Dictionary<string, string> settings) =>
        new(settings.Select(static setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value)));

    private async Task PlanConnectorAsync(DeclaredConnector connector, ListedConnector? found)
    {
        var (name, stored, settings) = (connector.Name, found?.Config ?? [], new Dictionary<string, string>(connector.Config));
        foreach (var (key, secret) in connector.Secrets)
        {
            settings[key] = plan.Resolve(secret);
        }

        // Connect keeps a stored secret when it receives the mask.
        foreach (var (key, secret) in connector.InitialSecrets)
        {
            settings[key] = stored.GetValueOrDefault(key) is { } old && (old == secret.Masked || old == Mask) ? old : plan.Resolve(secret);
        }

        var keys = settings.Keys.Union(stored.Keys)
            .Where(key => key != "name" && settings.GetValueOrDefault(key) != stored.GetValueOrDefault(key))
            .Order(StringComparer.Ordinal).ToList();
        var state = connector.State is { } wanted && wanted != (found?.State ?? "running") ? wanted : null;
        var path = ConnectRestClient.PathOf(name);
        if (keys.Count > 0)
        {
            var masked = await ValidateAsync(connector, settings);
            var fields = keys.ConvertAll(key => Describe(key, masked));
            if (found is null)
            {
                var body = new JsonObject { ["name"] = name, ["config"] = ToJson(settings), ["initial_state"] = state?.ToUpperInvariant() };
                fields.AddRange(state is null ? [] : [new PlannedField("state", null, state)]);
                Add(PlannedAction.Create, HttpMethod.Post, "connectors", body, fields);
                return;
            }

            // Connect restarts the tasks only if a secret really differs.
            var onlySecrets = keys.TrueForAll(key => stored.TryGetValue(key, out var old) && masked.GetValueOrDefault(key, Mask) == old);
            Add(onlySecrets ? PlannedAction.Resend : PlannedAction.Update, HttpMethod.Put, $"{path}/config", ToJson(settings), fields);
        }

        if (state is not null)
        {
            var route = state switch { "paused" => "pause", "stopped" => "stop", _ => "resume" };
            Add(PlannedAction.Update, HttpMethod.Put, $"{path}/{route}", null, [new("state", found?.State, state)]);
        }

        void Add(PlannedAction action, HttpMethod method, string route, JsonObject? body, List<PlannedField> fields) =>
            plan.Add(new(action, "connector", name, token => connect.SendAsync(method, route, body, token)) { Fields = fields });

        PlannedField Describe(string key, Dictionary<string, string> masked)
        {
            var (from, to) = (stored.GetValueOrDefault(key), settings.ContainsKey(key) ? masked.GetValueOrDefault(key, Mask) : null);
            if (!connector.Secrets.ContainsKey(key) && !connector.InitialSecrets.ContainsKey(key))
            {
                return new(key, from == to ? null : from, to);
            }

            if (!to!.Contains(Mask, StringComparison.Ordinal))
            {
                plan.Warnings.Add($"connector {name}: Connect does not treat {key} as a secret, so its API and export show the value.");
            }

            return new(key, null, Mask);
        }
    }

    /// <summary>Returns the settings as Connect would show them. A setting that Connect does not report is left out.</summary>
    private async Task<Dictionary<string, string>> ValidateAsync(DeclaredConnector connector, Dictionary<string, string> settings)
    {
        var path = $"connector-plugins/{Uri.EscapeDataString(settings["connector.class"].Trim())}/config/validate?warnings=true";
        var result = await connect.SendAsync(HttpMethod.Put, path, ToJson(settings), cancellation);
        var values = ConnectorSummary.Items(result?["configs"]).Select(static setting => setting["value"]).OfType<JsonObject>().ToList();
        var errors = values.SelectMany(
            static value => value["errors"] as JsonArray ?? [], static (value, error) => $"{value["name"]}: {error}");
        if (errors.ToList() is [_, ..] messages)
        {
            throw new DeclarationException(connector.Line, string.Join('\n', messages));
        }

        plan.Warnings.AddRange(ConnectorSummary.Items(result?["warnings"]).Select(one => $"connector {connector.Name}: {one["message"]}"));
        return values.DistinctBy(static value => $"{value["name"]}")
            .ToDictionary(static value => $"{value["name"]}", static value => $"{value["value"]}");
    }
}
