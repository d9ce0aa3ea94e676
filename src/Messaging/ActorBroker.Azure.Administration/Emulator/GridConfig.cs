using System.Text.Json;
using System.Text.RegularExpressions;
using System.Web;
using ActorBroker.Queues.Topology;
using static ActorBroker.Azure.Administration.Emulator.GridDeclarations;

namespace ActorBroker.Azure.Administration.Emulator;

/// <summary>Reads the appsettings.json of pm7y's Azure Event Grid Simulator, and of Workleap's Event Grid emulator.</summary>
/// <param name="unused">Gets the places of the fields that have no effect here.</param>
internal sealed partial class GridConfig(List<string> unused)
{
    /// <summary>The simulator's own ports and keys, and its connections to other servers.</summary>
    private static readonly string[] UnusedTopicFields =
    [
        "port", "key", "serviceBusConnectionString", "serviceBusNamespace", "serviceBusSharedAccessKeyName", "serviceBusSharedAccessKey",
        "eventHubConnectionString", "eventHubNamespace", "eventHubSharedAccessKeyName", "eventHubSharedAccessKey",
        "storageQueueConnectionString", "httpsPort",
    ];

    private static readonly string[] ConnectionFields = ["connectionString", "namespace", "sharedAccessKeyName", "sharedAccessKey"];

    /// <summary>Returns whether a file is about Event Grid, even if it has a form that is not supported.</summary>
    public static bool Recognizes(ConfigValue file) =>
        file["UserConfig"].IsMissing && !(file["topics"].IsMissing && file["domains"].IsMissing && file["resources"].IsMissing);

    /// <exception cref="QueueException">The file is malformed.</exception>
    public List<EmulatorItem> Read(ConfigValue file)
    {
        if (Supported(file)["topics"].IsMissing)
        {
            throw file["resources"].Error("ARM templates are not supported. Declare the topics and subscriptions with actorbroker apply");
        }

        var isWorkleap = file["topics"].Element.ValueKind == JsonValueKind.Object;
        unused.AddRange(file.Fields.Select(static field => field.Name)
            .Except(isWorkleap ? ["topics", "filters"] : ["topics"], StringComparer.OrdinalIgnoreCase).Select(name => file[name].Place));
        return [.. isWorkleap ? ReadWorkleap(file) : file["topics"].Items.SelectMany(ReadSimulatorTopic)];
    }

    [GeneratedRegex("[^A-Za-z0-9]+")]
    private static partial Regex Punctuation();

    /// <summary>Names a webhook after its URL. Of the query, which may be secret, it uses only the name of an Azure function.</summary>
    private static string NameOf(string endpoint)
    {
        var text = Uri.TryCreate(endpoint, UriKind.Absolute, out var url)
            ? $"{url.Authority}{url.AbsolutePath}/{HttpUtility.ParseQueryString(url.Query)["functionName"]}"
            : "";
        var name = Punctuation().Replace(text, "-");
        return name[Math.Max(0, name.Length - BusEntityRules.MaxGridNameLength + 10)..].Trim('-') is { Length: > 0 } end ? end : "webhook";
    }

    /// <summary>Workleap's emulator has neither names nor handshakes for its webhooks.</summary>
    private IEnumerable<EmulatorItem> ReadWorkleap(ConfigValue file)
    {
        const string PullScheme = "pull://";
        var filters = file["filters"].Items.Select(static one => one.WithOnly("Subscription", "IncludedEventTypes")).ToList();
        var unmatched = filters.ConvertAll(static filter => filter.Place);
        foreach (var (topic, endpoints) in file["topics"].Fields)
        {
            yield return Try(topic, null, () => ReadTopic(topic, default));
            HashSet<string> names = new(StringComparer.OrdinalIgnoreCase);
            foreach (var endpoint in endpoints.Items.DistinctBy(static one => one.Text.Trim()))
            {
                var text = endpoint.Text.Trim();
                var pulled = text.StartsWith(PullScheme, StringComparison.OrdinalIgnoreCase)
                    ? text[PullScheme.Length..].TrimEnd('/') : null;
                var name = pulled
                    ?? Enumerable.Range(1, int.MaxValue).Select(n => n == 1 ? NameOf(text) : $"{NameOf(text)}-{n}").First(names.Add);
                var own = filters.FindAll(one =>
                    one["Subscription"].Text.Trim().Equals(pulled ?? text, StringComparison.OrdinalIgnoreCase));
                own.ForEach(filter => unmatched.Remove(filter.Place));
                yield return Try(topic, name, () =>
                {
                    var types = own.Count > 1 ? throw own[1].Error("the subscription already has a filter. Merge their event types")
                        : own is [var only] ? GridFilterFormat.ReadEventTypes(only["IncludedEventTypes"])
                        : null;
                    var destination = pulled is null ? ReadWebhook(endpoint, default) with { SkipsHandshake = true } : new();
                    return ReadSubscription(
                        topic, name, destination with { Filter = types is null ? null : new() { EventTypes = types } }, default);
                });
            }
        }

        unused.AddRange(unmatched);
    }

    private IEnumerable<EmulatorItem> ReadSimulatorTopic(ConfigValue topic)
    {
        var (name, subscribers) = (topic["name"].Text, topic["subscribers"]);
        var lists = subscribers.Element.ValueKind == JsonValueKind.Array
            ? [("http", subscribers)]
            : subscribers.WithOnly("http", "serviceBus", "eventHub", "storageQueue").Fields;
        return lists.SelectMany(list => list.Value.Items.Select(subscriber => Try(name, subscriber["name"].Text, () =>
            {
                var destination = ReadDestination(list.Name.ToLowerInvariant(), Supported(subscriber));
                return ReadSubscription(
                    name, subscriber["name"].Text, destination with { Schema = ReadSchema(topic["outputSchema"]) }, subscriber);
            })))
            .Prepend(Try(name, null, () => ReadTopic(
                name, Accept(Supported(topic), ["name", "disabled", "inputSchema", "outputSchema", "subscribers"], UnusedTopicFields))));
    }

    private GridSettings ReadDestination(string list, ConfigValue subscriber)
    {
        switch (list)
        {
            case "http":
                Accept(subscriber, ["name", "endpoint", "disableValidation", .. CommonFields], ["deadLetter"]);
                return ReadWebhook(subscriber["endpoint"], subscriber);
            case "servicebus":
                Accept(subscriber, ["name", "queue", "topic", .. CommonFields], ["deadLetter", .. ConnectionFields]);
                return subscriber["queue"].IsMissing == subscriber["topic"].IsMissing
                    ? throw subscriber.Error("expected either queue or topic")
                    : ReadTarget(GridDestination.ServiceBus, subscriber["queue"].IsMissing ? subscriber["topic"] : subscriber["queue"]);
            case "eventhub":
                Accept(subscriber, ["name", "eventHubName", .. CommonFields], ["deadLetter", .. ConnectionFields]);
                return ReadTarget(GridDestination.EventHub, subscriber["eventHubName"]);
            default:
                throw subscriber.Error("Storage queues are not supported. Remove the subscriber, or move it to serviceBus with a queue");
        }
    }

    /// <summary>Rejects unknown fields, and notes the unused ones.</summary>
    private ConfigValue Accept(ConfigValue value, string[] used, string[] ignored)
    {
        unused.AddRange(ignored.Select(name => value[name]).Where(static field => !field.IsMissing).Select(static field => field.Place));
        return value.WithOnly([.. used, .. ignored]);
    }
}
