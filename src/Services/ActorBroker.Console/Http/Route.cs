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
    private readonly string[] segments = Template.Split('?')[0].Split('/', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether it is for everybody, also who has not logged in.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Path without the query.</summary>
    public string Path => Template.Split('?')[0];

    /// <summary>Names of what a query may have.</summary>
    public IReadOnlyList<string> QueryNames { get; } = Template.Split('?') is [_, var names] ? names.Split('&') : [];

    /// <summary>Names of the segments that are values, in order.</summary>
    public IEnumerable<string> ValueNames => segments.Where(IsValue).Select(static segment => segment[1..^1]);

    /// <returns>The segments that are values; null when the path is another one.</returns>
    public string[]? Match(string[] path)
    {
        if (path.Length != segments.Length)
        {
            return null;
        }

        var values = new List<string>();
        for (var i = 0; i < path.Length; i++)
        {
            if (IsValue(segments[i]))
            {
                values.Add($"{segments[i][1..^1]}={path[i]}");
            }
            else if (segments[i] != path[i])
            {
                return null;
            }
        }

        return [.. values];
    }

    /// <exception cref="ProblemException">One of them is unknown.</exception>
    public void CheckQuery(IEnumerable<string> names)
    {
        if (names.FirstOrDefault(name => !QueryNames.Contains(name)) is { } unknown)
        {
            throw ProblemException.BadInput($"there is no parameter '{unknown}' here", QueryNames.Count == 0 ? null : $"there are {string.Join(", ", QueryNames)}");
        }
    }

    private static bool IsValue(string segment) => segment[0] == '{';
}
