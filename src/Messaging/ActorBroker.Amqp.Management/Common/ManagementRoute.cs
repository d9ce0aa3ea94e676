namespace ActorBroker.Amqp.Management.Common;

/// <summary>A route below <c>/api/</c>. Every method other than GET counts as a change.</summary>
internal sealed record ManagementRoute(string Method, string Pattern, string Summary, Func<ManagementCall, Task> Handle)
{
    public IReadOnlyList<string> Query { get; init; } = [];

    /// <summary>Gets whether the route returns messages without applying the console's masks.</summary>
    public bool ReturnsRecords { get; init; }

    /// <summary>Gets whether the route must respond while the definitions cannot be read, because it reports such failures.</summary>
    public bool IsForMonitors =>
        Pattern.StartsWith("nodes", StringComparison.Ordinal) || Pattern.StartsWith("health", StringComparison.Ordinal);

    /// <summary>Creates a route that responds with <see cref="ListResponse"/>.</summary>
    public static ManagementRoute List(string pattern, string summary, Func<ManagementCall, Task> handle) =>
        new("GET", pattern, summary, handle) { Query = ListResponse.Parameters };
}
