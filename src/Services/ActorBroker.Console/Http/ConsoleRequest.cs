using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Client;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>One request to the API, with the user whose rights it has.</summary>
internal sealed class ConsoleRequest(HttpContext http, ConsoleServices services, string[] values)
{
    private ConsoleUser? user;

    public HttpContext Http => http;

    public ConsoleServices Services => services;

    /// <summary>Cancelled when who asked is gone.</summary>
    public CancellationToken Cancellation => http.RequestAborted;

    /// <summary>Who asks. Everything goes through the clients of this user, so that the cluster decides what may be seen and done.</summary>
    public ConsoleUser User => user ?? throw new InvalidOperationException("this endpoint is open to who has not logged in");

    /// <summary>A value in the path, decoded.</summary>
    public string Route(string name) => values.First(value => value.StartsWith(name + "=", StringComparison.Ordinal))[(name.Length + 1)..];

    /// <summary>A number in the path.</summary>
    /// <exception cref="ProblemException">It is none.</exception>
    public int RouteNumber(string name) => int.TryParse(Route(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw ProblemException.BadInput($"{name} is a number");

    /// <summary>Null when it was not given.</summary>
    public string? Query(string name) => http.Request.Query.TryGetValue(name, out var given) ? given.ToString() : null;

    /// <summary>All values of a parameter that may be repeated.</summary>
    public IReadOnlyList<string> QueryAll(string name) => [.. http.Request.Query[name].OfType<string>()];

    /// <exception cref="ProblemException">It is no number, or outside of the limits.</exception>
    public int QueryNumber(string name, int fallback, int least, int most) =>
        Query(name) is not { } text ? fallback
        : int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most ? number
        : throw ProblemException.BadInput($"{name} is a number from {least} to {most}");

    /// <exception cref="ProblemException">The console is in read-only mode.</exception>
    public void EnsureMayChange()
    {
        if (services.Options.ReadOnly)
        {
            throw new ProblemException(403, "READ_ONLY", "this console only shows", "console.read-only = false lets it change things");
        }
    }

    /// <summary>Checks a right for what the console takes from the nodes themselves; requests of <see cref="User"/>'s clients the cluster checks.</summary>
    /// <exception cref="ProblemException">The user lacks it.</exception>
    public void EnsureMayDescribe(AclResourceType type, string name = "")
    {
        if (!services.Node.MayDescribe(User.Principal, type, name))
        {
            var what = type == AclResourceType.Cluster ? "the cluster" : $"{type.ToString().ToLowerInvariant()} {name}";
            throw new ProblemException(403, $"{type.ToString().ToUpperInvariant()}_AUTHORIZATION_FAILED", $"{User.Principal ?? "who has not logged in"} may not describe {what}");
        }
    }

    /// <exception cref="JsonException">The body is something else.</exception>
    public async Task<T> ReadAsync<T>(JsonTypeInfo<T> type) => await JsonSerializer.DeserializeAsync(http.Request.Body, type, Cancellation).ConfigureAwait(false) ?? throw new JsonException("it is null");

    public Task AnswerAsync<T>(T value, JsonTypeInfo<T> type) => AnswerAsync(http, value, type);

    /// <summary>Sends a value in one piece: the code for that is compiled with the program, the one that writes bit by bit would be when it is needed.</summary>
    internal static Task AnswerAsync<T>(HttpContext http, T value, JsonTypeInfo<T> type)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
        http.Response.Headers.CacheControl = "no-store";
        http.Response.ContentType = "application/json; charset=utf-8";
        http.Response.ContentLength = json.Length;
        return http.Response.Body.WriteAsync(json, http.RequestAborted).AsTask();
    }

    /// <summary>Finds out who asks.</summary>
    /// <exception cref="ProblemException">Nobody has logged in, or it may be a page of somebody else that asks.</exception>
    internal async Task LogInAsync(bool isChange) => user = await services.Sessions.FindAsync(http.Request, isChange).ConfigureAwait(false);
}
