using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Store;
using Microsoft.Extensions.Primitives;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>An HTTP request to the registry, with its parameters.</summary>
internal sealed class RegistryCall(ServiceRequest request, RegistryStore store)
{
    private byte[] body = [];

    public ServiceRequest Request => request;

    public RegistryStore Store => store;

    public SubjectAccess Access => new(request.Caller, store.Context.Node);

    public RegistryOperations Operations => new(store, Access, request.Cancellation);

    /// <summary>Gets the context in the path, or null.</summary>
    public string? Context => RouteValue("context")?.Trim(':') switch
    {
        null => null,
        var name when name.Contains(':') => throw new RegistryRejection(RegistryCode.InvalidSubject, "A context cannot contain a colon."),
        var name => name.StartsWith('.') ? name : $".{name}",
    };

    /// <summary>Gets the subject in the path, or the context if the route has no subject.</summary>
    public SubjectName Subject => Access.Locate(SubjectName.Parse(RouteValue("subject") ?? "", Context));

    public SubjectName SubjectHint => Operations.InContextOfTopic(SubjectName.Parse(Text("subject") ?? "", Context));

    public SubjectName SubjectPrefix => SubjectName.Parse(Text("subjectPrefix") ?? (Context is null ? ":*:" : ""), Context);

    /// <summary>Gets the version in the path; -1 for the latest.</summary>
    public int Version
    {
        get
        {
            var text = request.Route("version").Trim();
            return text.Equals("latest", StringComparison.OrdinalIgnoreCase) ? -1
                : int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number is -1 or > 0 ? number
                : throw new RegistryRejection(
                    RegistryCode.InvalidVersion,
                    $"The specified version '{text}' is not a valid version id. Use 1 to 2147483647, or \"latest\".");
        }
    }

    public string? RouteValue(string name) => request.Http.Request.RouteValues.ContainsKey(name) ? request.Route(name) : null;

    public StringValues Values(string name) => request.Http.Request.Query[name];

    public string? Text(string name) => Values(name) is [var first, ..] ? first : null;

    public bool Flag(string name) => string.Equals(Text(name), "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>Applies <c>deleted</c>.</summary>
    public bool Includes(StoredVersion version) => !version.Deleted || Flag("deleted");

    /// <summary>Applies <c>offset</c> and <c>limit</c>.</summary>
    public T[] Page<T>(IEnumerable<T> items, int max = int.MaxValue) =>
        [.. items.Skip(Number("offset")).Take(Number("limit") is > 0 and var limit ? Math.Min(limit, max) : max)];

    public Task<RegistryState> CatchUpAsync() => store.Reader.CatchUpAsync(request.Cancellation);

    public Task<T> ComputeAsync<T>(Func<T> operation) => store.Work.ComputeAsync(operation, request.Cancellation);

    /// <summary>Returns the current state for a route that is not about one subject.</summary>
    public async Task<RegistryState> ReadAllAsync()
    {
        var state = await CatchUpAsync().ConfigureAwait(false);
        await Access.DemandAnyAsync(state, request.Cancellation).ConfigureAwait(false);
        return state;
    }

    /// <summary>Returns the current state, and the path's subject after following its alias.</summary>
    public async Task<(RegistryState State, SubjectName Subject)> ReadSubjectAsync()
    {
        var state = await CatchUpAsync().ConfigureAwait(false);
        return (state, Access.Resolve(state, Subject, AclOperation.Describe));
    }

    /// <param name="invalid">The code for a body that is empty, or has a field of the wrong type.</param>
    public async Task<T> ReadBodyAsync<T>(RegistryCode invalid)
    {
        if (request.Http.Request.ContentType is { Length: > 0 } type
            && !type.StartsWith("application/octet-stream", StringComparison.OrdinalIgnoreCase))
        {
            request.RequireJsonContentType();
        }

        body = await request.ReadBodyAsync().ConfigureAwait(false);

        // Escapes can make a body larger than what is stored.
        RegistryGuards.RequireSize(body.Length / 3, store.Context.Options.Registry.MaxSchemaBytes);
        body = body switch
        {
            [0xEF, 0xBB, 0xBF, .. var utf8] => utf8,
            [0xFF, 0xFE, .. var utf16] => Encoding.Convert(Encoding.Unicode, Encoding.UTF8, utf16),
            [0xFE, 0xFF, .. var utf16] => Encoding.Convert(Encoding.BigEndianUnicode, Encoding.UTF8, utf16),
            _ => body,
        };
        request.CheckJsonDepth(body);
        try
        {
            return JsonSerializer.Deserialize(body, RegistryApiJson.TypeOf<T>()) ?? throw new JsonException();
        }
        catch (JsonException problem)
        {
            throw new RegistryRejection(invalid, problem.Path switch
            {
                null or "$" => "The request body must be one JSON object.",
                "$.schema" => "The field \"schema\" must be a JSON string of valid Unicode that contains the schema.",
                var path => $"The request body has a value of the wrong type at {path}.",
            });
        }
    }

    /// <summary>Returns the names of the fields that are explicitly null in the body that <see cref="ReadBodyAsync"/> has read.</summary>
    public string[] FindNullFields() =>
    [
        .. JsonElement.Parse(body).EnumerateObject().Where(static one => one.Value.ValueKind == JsonValueKind.Null)
            .Select(static one => one.Name),
    ];

    public Task WriteAsync<T>(Func<RegistryState, RegistryDecision<T>> decide) =>
        WriteAsync(decide, static (_, result) => RegistryApiJson.Serialize(result));

    /// <param name="render">Builds the response from the state after the change; empty for 204.</param>
    public async Task WriteAsync<T>(Func<RegistryState, RegistryDecision<T>> decide, Func<RegistryState, T, byte[]> render)
    {
        var http = request.Http.Request;
        var call = new ServiceCall(request.Caller, http.Method.ToUpperInvariant(), $"{http.Path.ToUriComponent()}{http.QueryString}", body);
        var write = new RegistryWrite(call, request.IsForwarded, state =>
        {
            var (result, records) = decide(state);
            return new(next => render(next, result), records);
        });
        var (status, response) = await store.Writer.ExecuteAsync(write, request.Cancellation).ConfigureAwait(false);
        if (call.Method == "DELETE" && status < 300 && !request.IsForwarded)
        {
            var subject = RouteValue("subject") is { } name ? $"subject {name}" : "schema registry";
            request.Caller.AuditChange(subject, $"DELETE {http.Path.ToUriComponent()}{http.QueryString}");
        }

        request.Http.Response.StatusCode = response is [] ? 204 : status;
        if (response is not [])
        {
            await RegistryResponses.WriteAsync(request.Http, response).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="EntryOf"/>
    public ValueTask<RegistryEntry> EntryOfAsync(RegistryState state, StoredVersion version) =>
        Text("format") is null or "" && Text("findTags") is null
            ? new(EntryOf(state, version))
            : new(ComputeAsync(() => EntryOf(state, version)));

    /// <summary>Applies <c>format</c>, <c>referenceFormat</c> and <c>findTags</c>.</summary>
    public RegistryEntry EntryOf(RegistryState state, StoredVersion version)
    {
        var entry = RegistryEntry.Of(version);
        if (string.Equals(Text("referenceFormat"), "qualified", StringComparison.OrdinalIgnoreCase))
        {
            entry = entry with { References = entry.References?.Select(one => one with { Subject = version.SubjectOf(one) }).ToArray() };
        }

        try
        {
            if (Text("format")?.ToLowerInvariant() is ("serialized" or "resolved") and var format)
            {
                entry = entry with { Schema = store.Parser.Parse(state, version).Render(format) ?? entry.Schema };
            }

            return Values("findTags") is [_, ..] wanted && SchemaTags.Find(store.Parser.Parse(state, version), wanted) is [_, ..] tags
                ? entry with { SchemaTags = tags }
                : entry;
        }
        catch (FormatException problem)
        {
            throw RegistryRejection.Invalid(problem.Message);
        }
    }

    private int Number(string name) => Text(name) is not { Length: > 0 } text ? 0
        : int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number
        : throw new ServiceException(400, "BAD_INPUT", $"The parameter {name} must be an integer.");
}
