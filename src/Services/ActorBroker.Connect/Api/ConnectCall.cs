using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Security;
using ActorBroker.Connect.State;
using ActorBroker.Http;
using ActorBroker.Model.Text;

namespace ActorBroker.Connect.Api;

/// <summary>An authorized request to the REST API.</summary>
/// <param name="Cancellation">Canceled when the client disconnects or the request times out.</param>
internal sealed record ConnectCall(ServiceRequest Request, ConnectWorker Worker, CancellationToken Cancellation)
{
    public string Name => Request.Route("connector");

    public ConnectorAccess Access { get; } = new(Worker.Host.IsStandalone ? null : Request.Caller);

    public ConnectorOwner User => new(Request.Caller.Principal, Request.Caller.Address.ToString()) { Groups = Request.Caller.Groups };

    public ConnectorEditor Editor => new(Worker, User, Cancellation);

    public static ServiceException NotFound(string message) => new(404, "NOT_FOUND", message);

    public string? Query(string name) => Request.Http.Request.Query[name].FirstOrDefault();

    public bool Flag(string name, bool otherwise = false) => Query(name) is not { } text ? otherwise
        : bool.TryParse(text, out var flag) ? flag
        : throw ConnectorEditor.BadRequest($"The parameter {name} must be true or false.");

    public Task<ConfigState> ReadAsync() => Worker.Store.ReadAsync(Cancellation);

    /// <param name="missing">Kafka's message for an unknown connector, which differs between routes.</param>
    public StoredConnector Require(StoredConnector? connector, string? missing = null) =>
        connector ?? throw NotFound(missing ?? $"Connector {Name} not found");

    /// <inheritdoc cref="Require"/>
    public async Task<StoredConnector> FindAsync(string? missing = null) =>
        Require((await ReadAsync().ConfigureAwait(false)).Find(Name), missing);

    /// <inheritdoc cref="Require"/>
    public Task ChangeAsync(Func<StoredConnector, ConfigRecord[]> decide, string? missing = null) =>
        Worker.Store.WriteAsync(state => decide(Require(state.Find(Name), missing)), Cancellation);

    public async Task<JsonElement> ReadJsonAsync()
    {
        var body = await Request.ReadBodyAsync().ConfigureAwait(false);
        return body.Length <= TextInput.MaxSettingsBytes
            ? ConnectorInput.ParseJson(TextInput.Decode(TextInput.ToByteEncoding(body).Span).TrimStart('\uFEFF'))
            : throw new ServiceException(413, "MESSAGE_TOO_LARGE", $"The body exceeds the limit of {TextInput.MaxSettingsBytes} bytes.");
    }

    /// <summary>Sets a status other than 200, and returns the body.</summary>
    public JsonNode? Respond(int status, JsonNode? body = null)
    {
        Request.Http.Response.StatusCode = status;
        return body;
    }
}

/// <summary>A route whose handler returns the body of the response, or null for none.</summary>
internal sealed record ConnectRoute(string Method, string Pattern, string Summary, Func<ConnectCall, Task<JsonNode?>> Handle)
{
    public ConnectRoute(string method, string pattern, string summary, Func<ConnectCall, JsonNode> handle)
        : this(method, pattern, summary, call => Task.FromResult<JsonNode?>(handle(call)))
    {
    }

    public string[] Query { get; init; } = [];

    public bool HasBody { get; init; }

    public bool ReturnsRecords { get; init; }
}

[JsonSerializable(typeof(JsonElement))]
internal sealed partial class ConnectApiJson : JsonSerializerContext;
