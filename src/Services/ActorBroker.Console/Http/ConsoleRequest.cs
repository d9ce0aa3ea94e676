using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Client;
using ActorBroker.Http;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>One request to the API, with the user whose rights it has.</summary>
internal sealed class ConsoleRequest(ServiceRequest hosted, ConsoleServices services, ConsoleUser? user)
{
    private readonly HttpContext http = hosted.Http;

    public ServiceRequest Hosted => hosted;

    public HttpContext Http => http;

    public ConsoleServices Services => services;

    /// <summary>Cancelled when who asked is gone.</summary>
    public CancellationToken Cancellation => http.RequestAborted;

    /// <summary>Who asks. Everything goes through the clients of this user, so that the cluster decides what may be seen and done.</summary>
    public ConsoleUser User => user ?? throw new InvalidOperationException("An anonymous endpoint has no user.");

    /// <summary>A value in the path, decoded.</summary>
    public string Route(string name) => hosted.Route(name);

    /// <summary>A number in the path.</summary>
    /// <exception cref="ProblemException">It is none.</exception>
    public int RouteNumber(string name) => int.TryParse(Route(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw ProblemException.BadInput($"'{name}' must be a non-negative integer.");

    /// <summary>Null when it was not given.</summary>
    public string? Query(string name) => http.Request.Query.TryGetValue(name, out var given) ? given.ToString() : null;

    /// <summary>All values of a parameter that may be repeated.</summary>
    public IReadOnlyList<string> QueryAll(string name) => [.. http.Request.Query[name].OfType<string>()];

    /// <exception cref="ProblemException">It is no number, or outside of the limits.</exception>
    public int QueryNumber(string name, int fallback, int least, int most) =>
        Query(name) is not { } text ? fallback
        : int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most ? number
        : throw ProblemException.BadInput($"'{name}' must be an integer between {least} and {most}.");

    /// <summary>Returns a Boolean parameter. A parameter without a value is true.</summary>
    /// <exception cref="ProblemException">The value is neither true nor false.</exception>
    public bool QueryFlag(string name) => Query(name) is { } text
        && (text.Length == 0
                || (bool.TryParse(text, out var flag) ? flag : throw ProblemException.BadInput($"'{name}' must be true or false.")));

    /// <exception cref="ProblemException">The console is in read-only mode.</exception>
    public void EnsureMayChange()
    {
        if (services.Options.ReadOnly)
        {
            throw new ProblemException(403, "READ_ONLY", "The console is read-only.", "Set console.read-only = false to allow changes.");
        }
    }

    /// <summary>Waits until the user is within the produce quota, before a request creates its producer.</summary>
    public Task WaitForWriteQuotaAsync() => User.Connect is null ? Task.CompletedTask : hosted.Caller.WaitForWriteQuotaAsync(Cancellation);

    /// <summary>Returns whether the user may describe a resource, without writing to the audit log.</summary>
    public bool MayDescribe(AclResourceType type, string name) => User.Connect is null
        ? services.Node.MayDescribe(User.Principal, type, name)
        : hosted.Caller.Allows(AclOperation.Describe, type, name);

    /// <summary>Denies a user without Read also if the topic has no records, so that no fetch would reach the cluster.</summary>
    public void EnsureMayRead(string topic)
    {
        if (User.Connect is not null)
        {
            hosted.Caller.Demand(AclOperation.Read, AclResourceType.Topic, topic);
        }
    }

    /// <summary>Checks a right for what the console takes from the nodes themselves; requests of <see cref="User"/>'s clients the cluster checks.</summary>
    /// <exception cref="ProblemException">The user lacks it.</exception>
    public void EnsureMayDescribe(AclResourceType type, string name = "")
    {
        if (User.Connect is not null)
        {
            hosted.Caller.Demand(AclOperation.Describe, type, name);
        }
        else if (!MayDescribe(type, name))
        {
            var what = type == AclResourceType.Cluster ? "the cluster" : $"{type.ToString().ToLowerInvariant()} {name}";
            throw new ProblemException(403, $"{type.ToString().ToUpperInvariant()}_AUTHORIZATION_FAILED", $"{User.Principal ?? "An anonymous user"} is not authorized to describe {what}.");
        }
    }

    /// <exception cref="JsonException">The body is something else.</exception>
    public ValueTask<T> ReadAsync<T>(JsonTypeInfo<T> type) => hosted.ReadJsonAsync(type);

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
}
