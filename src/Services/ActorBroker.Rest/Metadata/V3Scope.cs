using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Metadata;

/// <summary>Builds v3 resources, with their kinds, links and resource names, for one request.</summary>
internal sealed class V3Scope(ServiceRequest request, string clusterId)
{
    public const string Root = "/v3/clusters/{cluster}";

    public ServiceRequest Request => request;

    /// <summary>Declares a route that returns one resource.</summary>
    public static ServiceRoute One(RestNode node, string path, string summary, Func<V3Scope, Task<JsonObject>> query) =>
        new("GET", path, summary, async request =>
        {
            await AuthorizeAsync(request).ConfigureAwait(false);
            if (request.Http.Request.RouteValues.ContainsKey("cluster"))
            {
                node.CheckCluster(request);
            }

            var result = await query(new V3Scope(request, node.Context.ClusterId)).ConfigureAwait(false);
            await request.RespondAsync(result, RestJson.Default.JsonNode).ConfigureAwait(false);
        });

    /// <summary>Declares a route that returns a collection.</summary>
    public static ServiceRoute Many(RestNode node, string path, string kind, Func<V3Scope, Task<IEnumerable<JsonObject>>> query) =>
        One(node, path, $"Lists {kind} resources.", async scope => new JsonObject
        {
            ["kind"] = kind + "List",
            ["metadata"] = new JsonObject { ["self"] = scope.Request.BaseUrl + scope.Request.Http.Request.Path, ["next"] = null },
            ["data"] = (await query(scope).ConfigureAwait(false)).ToJson(static item => item),
        });

    /// <summary>Declares a collection's route, and a route that selects one item.</summary>
    /// <param name="keys">The route parameters of <paramref name="itemPath"/>, and the fields that they must equal.</param>
    public static ServiceRoute[] Collection(
        RestNode node, string path, string itemPath, string kind, Func<V3Scope, Task<IEnumerable<JsonObject>>> query,
        params (string Parameter, string Field)[] keys) =>
    [
        Many(node, path, kind, query),
        One(node, path + itemPath, $"Returns a {kind} resource.", async scope =>
            (await query(scope).ConfigureAwait(false))
                .FirstOrDefault(item => keys.All(key => item[key.Field]?.ToString() == scope.Request.Route(key.Parameter)))
                ?? throw scope.NotFound()),
    ];

    public ServiceException NotFound() => RestErrors.Create(404, $"{request.Http.Request.Path} cannot be found.");

    /// <param name="path">The escaped path below the cluster.</param>
    /// <param name="name">The resource name below the cluster.</param>
    public JsonObject Resource(string kind, string path, string name, JsonObject fields)
    {
        fields.Insert(0, "kind", kind);
        fields.Insert(1, "metadata", new JsonObject { ["self"] = UrlOf(path), ["resource_name"] = $"crn:///kafka={clusterId}{name}" });
        fields.Insert(2, "cluster_id", clusterId);
        return fields;
    }

    public JsonObject Link(string path) => new() { ["related"] = UrlOf(path) };

    public JsonObject? BrokerLink(int id) => id < 0 ? null : Link($"/brokers/{id}");

    /// <param name="fields">The field that identifies the setting's owner.</param>
    public JsonObject Config(string kind, string path, string name, ConfigEntry entry, JsonObject fields)
    {
        fields["name"] = entry.Name;
        fields["value"] = entry.Value;
        fields["is_default"] = entry.IsDefault;
        fields["is_read_only"] = entry.IsReadOnly;
        fields["is_sensitive"] = entry.IsSensitive;
        fields["source"] = entry.Source.KafkaName();
        fields["synonyms"] = entry.Synonyms.ToJson(
            static synonym =>
                new JsonObject { ["name"] = synonym.Name, ["value"] = synonym.Value, ["source"] = synonym.Source.KafkaName() });
        return Resource(kind, $"{path}/{Uri.EscapeDataString(entry.Name)}", $"{name}={entry.Name}", fields);
    }

    private static Task AuthorizeAsync(ServiceRequest request)
    {
        var values = request.Http.Request.RouteValues;
        return values.ContainsKey("group") ? Task.FromResult(request.Group(AclOperation.Describe))
            : values.ContainsKey("topic") ? Task.FromResult(request.Topic(AclOperation.Describe))
            : request.DemandAnyPermissionAsync();
    }

    private string UrlOf(string path) => $"{request.BaseUrl}/v3/clusters/{Uri.EscapeDataString(clusterId)}{path}";
}
