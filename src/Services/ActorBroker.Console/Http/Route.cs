using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.WebConsole.Http;

internal enum RouteKind
{
    Reads,

    /// <summary>Refused in read-only mode.</summary>
    Changes,
}

/// <summary>One endpoint.</summary>
/// <param name="Template">See <see cref="RouteTable"/>.</param>
/// <param name="Body">What it takes; null for nothing.</param>
/// <param name="Answer">What it answers; null where that is no JSON.</param>
internal sealed record Route(string Method, string Template, string Summary, RouteKind Kind, Func<JsonTypeInfo>? Body, Func<JsonTypeInfo>? Answer, Func<ConsoleRequest, Task> Handle)
{
    /// <summary>Whether it is for everybody, also who has not logged in.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Gets whether unknown query parameters are ignored instead of rejected.</summary>
    public bool AcceptsAnyQuery { get; init; }

    /// <summary>Gets the media types of a request body that is a file instead of JSON.</summary>
    public IReadOnlyList<string> UploadTypes { get; init; } = [];

    /// <summary>Path without the query.</summary>
    public string Path => Template.Split('?')[0];

    /// <summary>Names of what a query may have.</summary>
    public IReadOnlyList<string> QueryNames { get; } = Template.Split('?') is [_, var names] ? names.Split('&') : [];

    /// <summary>Gets the type of the data in the route's server-sent events.</summary>
    public Func<JsonTypeInfo>? Event { get; init; }

    /// <exception cref="ProblemException">One of them is unknown.</exception>
    public void CheckQuery(IEnumerable<string> names)
    {
        if (!AcceptsAnyQuery && names.FirstOrDefault(name => !QueryNames.Contains(name)) is { } unknown)
        {
            throw ProblemException.BadInput($"Unknown query parameter '{unknown}'.", QueryNames.Count == 0 ? null : $"Valid parameters: {string.Join(", ", QueryNames)}.");
        }
    }
}
