using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Plugins;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.Security;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Api;

/// <summary>The routes that describe plug-ins and validate settings.</summary>
internal static class PluginRoutes
{
    private const string ClassSetting = "connector.class";
    private const string Config = "/connector-plugins/{plugin}/config";

    private static readonly PluginKind[] Kinds =
    [
        PluginKind.Sink, PluginKind.Source, PluginKind.Transformation, PluginKind.Predicate, PluginKind.Converter,
        PluginKind.HeaderConverter,
    ];

    public static ConnectRoute[] All =>
    [
        new("GET", "/connector-plugins", "Lists the installed plug-ins.", List) { Query = ["connectorsOnly"] },
        new("GET", Config, "Describes a plug-in's settings.", DescribeAsync) { Query = ["version"] },
        new("PUT", $"{Config}/validate", "Validates a connector's settings without storing them.", ValidateAsync)
        {
            HasBody = true, Query = ["warnings"],
        },
    ];

    public static JsonArray Describe(IEnumerable<PluginSettingError> warnings) =>
        warnings.Select(static warning => new JsonObject { ["name"] = warning.Setting, ["message"] = warning.Message }).ToJsonArray();

    private static JsonArray List(ConnectCall call) => (
        from kind in Kinds
        where PluginKind.Connector.HasFlag(kind) || !call.Flag("connectorsOnly", otherwise: true)
        from plugin in PluginsOf(call, kind)
        select new JsonObject
        {
            ["class"] = plugin.Name, ["type"] = JsonNamingPolicy.SnakeCaseLower.ConvertName(kind.ToString()), ["version"] = plugin.Version,
        }).ToJsonArray();

    private static IEnumerable<PluginEntry> PluginsOf(ConnectCall call, PluginKind kind) => call.Worker.Catalog.All
        .Where(plugin => plugin.Kind == (kind == PluginKind.HeaderConverter ? PluginKind.Converter : kind))
        .OrderBy(static plugin => plugin.Name, StringComparer.Ordinal);

    private static PluginEntry Resolve(ConnectCall call, PluginKind kind, string name, int statusIfUnknown)
    {
        try
        {
            return call.Worker.Catalog.Resolve(kind, name, ClassSetting, call.Query("version"));
        }
        catch (PluginSettingsException error)
        {
            throw new ServiceException(statusIfUnknown, "UNKNOWN_PLUGIN", $"Unknown plugin {name}. {error.Errors[0].Message}");
        }
    }

    private static async Task<JsonNode?> DescribeAsync(ConnectCall call)
    {
        var plugin = Resolve(call, Kinds.Aggregate(static (all, kind) => all | kind), call.Request.Route("plugin"), 404);
        var settings = plugin.Options.Settings.Select(static option => new DescribedSetting(option.Name, option.Attribute.Group, option));
        var given = new Dictionary<string, string> { [ClassSetting] = plugin.Name, ["connector.plugin.version"] = plugin.Version };
        if (PluginKind.Connector.HasFlag(plugin.Kind))
        {
            // The name is missing, so the validation ends before the connector contacts anything.
            var report = await call.Editor.ValidateAsync(given, null).ConfigureAwait(false);
            settings = settings.UnionBy(report.Settings, static setting => setting.Name);
        }

        var secrets = new SecretSettings(call.Worker.Catalog, given);
        var counts = new Dictionary<string, int>();
        return settings.Select(setting => Define(setting.Name, setting, secrets, counts, [])).ToJsonArray();
    }

    private static async Task<JsonNode?> ValidateAsync(ConnectCall call)
    {
        var settings = ConnectorInput.ReadSettings(await call.ReadJsonAsync().ConfigureAwait(false));
        var type = call.Request.Route("plugin");
        if (!settings.TryAdd(ClassSetting, type)
            && Resolve(call, PluginKind.Connector, settings[ClassSetting], 400) != Resolve(call, PluginKind.Connector, type, 400))
        {
            throw ConnectorEditor.BadRequest($"Included connector type {settings[ClassSetting]} does not match request type {type}");
        }

        var existing = (await call.ReadAsync().ConfigureAwait(false)).Find(settings.GetValueOrDefault("name", ""));
        call.Access.Demand(AclOperation.AlterConfigs, existing?.Name);
        var report = await call.Editor.ValidateAsync(new(settings), existing).ConfigureAwait(false);
        var errors = report.Errors.ToLookup(static error => error.Setting, static error => error.Message);
        var warnings = report.Warnings.ToLookup(static warning => warning.Setting, static warning => warning.Message);
        var known = report.Settings.ToLookup(static setting => setting.Name);
        var secrets = new SecretSettings(call.Worker.Catalog, settings);
        var counts = new Dictionary<string, int>();
        var configs =
            from name in known.Select(static same => same.Key).Union(errors.Concat(warnings).Select(static same => same.Key))
            let setting = known[name].FirstOrDefault()
            let value = settings.GetValueOrDefault(name) ?? setting?.Default
            select new JsonObject
            {
                ["definition"] = Define(name, setting, secrets, counts, warnings[name]),
                ["value"] = new JsonObject
                {
                    ["name"] = name,
                    ["value"] = value is null ? null : secrets.Hide(name, value),
                    ["recommended_values"] = Recommend(call, name, setting).ToJsonArray(),
                    ["errors"] = errors[name].ToJsonArray(),
                    ["visible"] = errors.Contains(name) || warnings.Contains(name)
                        || setting?.Definition is not ({ IsPrefix: true } or { AllowedValues: [_], IsRequired: false }),
                },
            };
        var response = new JsonObject
        {
            ["name"] = settings[ClassSetting],
            ["error_count"] = report.Errors.Count,
            ["groups"] = report.Settings.Select(static setting => setting.Group).OfType<string>().Distinct().ToJsonArray(),
            ["configs"] = configs.ToJsonArray(),
        };

        // Kafka's own classes reject unknown members, so by default the warnings are only in each setting's documentation.
        if (call.Flag("warnings", otherwise: false))
        {
            response["warnings"] = Describe(report.Warnings);
        }

        return response;
    }

    private static IEnumerable<string> Recommend(ConnectCall call, string name, DescribedSetting? setting)
    {
        PluginKind? kind = name.Split('.') switch
        {
            ["key" or "value" or "header", "converter"] => PluginKind.Converter,
            ["transforms", _, "type"] => PluginKind.Transformation,
            ["predicates", _, "type"] => PluginKind.Predicate,
            _ => null,
        };
        return kind is null
            ? setting?.Definition.AllowedValues ?? []
            : PluginsOf(call, kind.Value).Select(static plugin => plugin.Name).Distinct();
    }

    /// <param name="setting">Null for a setting that no plug-in declares.</param>
    /// <param name="counts">The number of settings so far in each group.</param>
    private static JsonObject Define(
        string name, DescribedSetting? setting, SecretSettings secrets, Dictionary<string, int> counts, IEnumerable<string> warnings) => new()
    {
        ["name"] = name,
        ["type"] = setting?.TypeName ?? "STRING",
        ["required"] = setting?.Definition.IsRequired ?? false,
        ["default_value"] = setting?.Default is { } value ? secrets.Hide(name, value) : null,
        ["importance"] = setting?.Definition is { IsRequired: false } option
            ? option.Attribute.Importance.ToString().ToUpperInvariant()
            : "HIGH",
        ["documentation"] = string.Join(
            ' ', warnings.Select(static warning => $"Warning: {warning}").Append(setting?.Definition.Attribute.Description)).TrimEnd(),
        ["group"] = setting?.Group,
        ["order_in_group"] = setting?.Group is { } group ? counts[group] = counts.GetValueOrDefault(group) + 1 : -1,
        ["width"] = "NONE",
        ["display_name"] = name,
        ["dependents"] = new JsonArray(),
    };
}
