using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Cluster;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Topics;

/// <summary>A setting, with where its value comes from.</summary>
/// <param name="Value">Null for secrets, and where there is none.</param>
/// <param name="Source">Kafka's name, as DYNAMIC_TOPIC_CONFIG.</param>
/// <param name="Type">Kafka's name, as LONG.</param>
/// <param name="Synonyms">All places that have a value, the one that counts first.</param>
public sealed record ConfigRow(
    string Name, string? Value, string Source, bool IsDefault, bool ReadOnly, bool Sensitive, string Type, string? Documentation, IReadOnlyList<ConfigPlace> Synonyms);

public sealed record ConfigPlace(string Name, string? Value, string Source);

/// <summary>Changes of settings, all or none.</summary>
/// <param name="Reset">Those that are to have their default again.</param>
/// <param name="IfUnchanged">The values that the one who changes them has seen.</param>
public sealed record ConfigChanges(IReadOnlyDictionary<string, string?>? Set = null, IReadOnlyList<string>? Reset = null, IReadOnlyDictionary<string, string?>? IfUnchanged = null);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IReadOnlyList<ConfigRow>))]
[JsonSerializable(typeof(ConfigChanges))]
internal sealed partial class ConfigJson : JsonSerializerContext;

/// <summary>Settings of topics, brokers, groups and others.</summary>
internal static class ConfigEndpoints
{
    private const string Template = "/configs?type&name";

    public static void Map(RouteTable routes)
    {
        routes.Get(Template, "Lists the settings of a topic, broker, group, client-metrics or broker-logger. Use type=broker without a name for cluster defaults.", static () => ConfigJson.Default.IReadOnlyListConfigRow, request =>
            DescribeAsync(request, ResourceOf(request)));
        routes.Change("PATCH", Template,
            "Changes settings; durations and sizes may have units. Returns 409 if a setting no longer has its value in ifUnchanged.",
            static () => ConfigJson.Default.ConfigChanges, static () => ConfigJson.Default.IReadOnlyListConfigRow, ChangeAsync);
        routes.Ask("/configs/preview?type&name", "Describes the records that a change of settings would delete.",
            static () => ConfigJson.Default.ConfigChanges, static () => PreviewJson.Default.ChangePreview, PreviewAsync);
    }

    private static ConfigResource ResourceOf(ConsoleRequest request)
    {
        ConfigResourceType type = request.Query("type") switch
        {
            "topic" => ConfigResourceType.Topic,
            "broker" => ConfigResourceType.Broker,
            "group" => ConfigResourceType.Group,
            "client-metrics" => ConfigResourceType.ClientMetrics,
            "broker-logger" => ConfigResourceType.BrokerLogger,
            _ => throw ProblemException.BadInput("'type' must be topic, broker, group, client-metrics or broker-logger."),
        };
        var name = request.Query("name") ?? "";
        return name.Length > 0 || type == ConfigResourceType.Broker ? new ConfigResource(type, name) : throw ProblemException.BadInput("'name' is required.");
    }

    private static async Task<IReadOnlyList<ConfigRow>> DescribeAsync(ConsoleRequest request, ConfigResource resource)
    {
        var found = (await request.User.Admin.DescribeConfigsAsync([resource], includeDocumentation: true, cancellation: request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(found.Error, found.Message ?? $"{resource.Type} '{resource.Name}'");
        return [.. found.Entries.OrderBy(static entry => entry.Name, StringComparer.Ordinal).Select(static entry => new ConfigRow(
            entry.Name,
            entry.IsSensitive ? null : entry.Value,
            entry.Source.KafkaName(),
            entry.IsDefault,
            entry.IsReadOnly,
            entry.IsSensitive,
            entry.Type.ToString().ToUpperInvariant(),
            entry.Documentation,
            [.. entry.Synonyms.Select(one => new ConfigPlace(one.Name, entry.IsSensitive ? null : one.Value, one.Source.KafkaName()))]))];
    }

    private static ConfigChange[] ChangesOf(ConfigChanges body) =>
    [
        .. (body.Set ?? new Dictionary<string, string?>())
            .Select(static one => new ConfigChange(one.Key, ConfigOperation.Set, UnitInput.Read(one.Key, one.Value))),
        .. (body.Reset ?? []).Select(static name => new ConfigChange(name, ConfigOperation.Delete)),
    ];

    private static async Task<ChangePreview> PreviewAsync(ConsoleRequest request, ConfigChanges body)
    {
        var preview = new RetentionPreview(
            request.User.Admin, request.Services.Time.GetUtcNow().ToUnixTimeMilliseconds(), request.Cancellation);
        return new(await preview.DescribeAsync(ResourceOf(request), ChangesOf(body)).ConfigureAwait(false));
    }

    private static async Task<IReadOnlyList<ConfigRow>> ChangeAsync(ConsoleRequest request, ConfigChanges body)
    {
        var resource = ResourceOf(request);
        var changes = ChangesOf(body);
        if (changes.Length == 0)
        {
            throw ProblemException.BadInput("Specify at least one setting in 'set' or 'reset'.", "{\"set\": {\"retention.ms\": \"60000\"}, \"reset\": [\"cleanup.policy\"]}");
        }

        if (body.IfUnchanged is { Count: > 0 } seen)
        {
            changes = [.. Compare(seen, await DescribeAsync(request, resource).ConfigureAwait(false), resource), .. changes];
        }

        var result = (await request.User.Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [resource] = changes }, cancellation: request.Cancellation).ConfigureAwait(false)).Single();
        if (result.Error == ErrorCode.InvalidUpdateVersion)
        {
            throw Conflict("Another user changed these settings concurrently.");
        }

        ProblemException.ThrowIf(result.Error, result.Message);
        if (resource.Type == ConfigResourceType.Topic)
        {
            request.Watch().Changed(resource.Name);
        }

        return await DescribeAsync(request, resource).ConfigureAwait(false);
    }

    /// <summary>Compares what somebody has seen with what there is.</summary>
    /// <returns>What keeps the controller from changing settings that change in this moment, through whichever node.</returns>
    /// <exception cref="ProblemException">Somebody has changed one.</exception>
    private static IEnumerable<ConfigChange> Compare(IReadOnlyDictionary<string, string?> seen, IReadOnlyList<ConfigRow> now, ConfigResource resource)
    {
        var compared = now.Where(row => !row.Sensitive && seen.ContainsKey(row.Name)).ToArray();
        if (Array.Find(compared, row => row.Value != seen[row.Name]) is { } other)
        {
            throw Conflict($"{other.Name} has changed since you loaded it: it was {seen[other.Name] ?? "not set"} and is now {other.Value ?? "not set"}.");
        }

        // Levels of loggers are kept by their node alone.
        return resource.Type == ConfigResourceType.BrokerLogger ? [] : compared.Select(row => new ConfigChange(row.Name, ConfigOperation.Expect, row.Source == OwnSource(resource).KafkaName() ? row.Value : null));
    }

    private static ProblemException Conflict(string message) => ProblemException.Conflict(message, "Reload the settings and try again.");

    /// <summary>Where values come from that were set for the resource itself.</summary>
    private static ConfigSource OwnSource(ConfigResource resource) => resource.Type switch
    {
        ConfigResourceType.Topic => ConfigSource.TopicConfig,
        ConfigResourceType.Group => ConfigSource.GroupConfig,
        ConfigResourceType.ClientMetrics => ConfigSource.ClientMetricsConfig,
        _ => resource.Name.Length > 0 ? ConfigSource.DynamicBrokerConfig : ConfigSource.DynamicDefaultBrokerConfig,
    };
}
