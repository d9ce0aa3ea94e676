using System.Globalization;
using ActorBroker.Client;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Security;

/// <summary>Something that was changed, or refused.</summary>
/// <param name="Client">Its client id.</param>
/// <param name="Allowed">False for what a right was missing for.</param>
/// <param name="Reason">The details of a change, or why it was refused.</param>
public sealed record AuditRow(long AtMs, string Principal, string Client, string Host, string Operation, string Resource, bool Allowed, string Reason);

/// <summary>Searches the audit topic, which the user must be allowed to read.</summary>
internal static class AuditEndpoints
{
    private const int MaxLimit = 5_000;

    public static void Map(RouteTable routes) =>
        routes.Get(
            "/audit?limit&internal&search&since&until&rejected",
            "Searches all changes and denied requests, newest first. Set internal=true to include the services' housekeeping.",
            static () => SecurityJson.Default.IReadOnlyListAuditRow, ReadAsync);

    private static async Task<IReadOnlyList<AuditRow>> ReadAsync(ConsoleRequest request)
    {
        var search = new AuditSearch(request.QueryNumber("limit", 200, 1, MaxLimit))
        {
            Text = request.Query("search"),
            SinceMs = TimeOf(request, "since"),
            UntilMs = TimeOf(request, "until"),
            IsRejectedOnly = request.QueryFlag("rejected"),
            IncludesHousekeeping = request.QueryFlag("internal"),
        };
        var topic = request.Services.Node.AuditTopic
            ?? throw new ProblemException(404, "NO_AUDIT", "No audit topic is configured.",
                "Set audit.topic = __audit on all nodes to enable it.");
        var (entries, offline) =
            await search.RunAsync(request.User.Admin, request.User.Client(), topic, request.Cancellation).ConfigureAwait(false);
        request.Http.Response.Headers["X-Offline-Partitions"] = offline.ToString(CultureInfo.InvariantCulture);
        return entries.ConvertAll(static one =>
            new AuditRow(one.AtMs, one.Principal, one.Client, one.Host, one.Operation, one.Resource, one.Allowed, one.Reason));
    }

    private static long? TimeOf(ConsoleRequest request, string name) => request.Query(name) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ms) ? ms
        : throw ProblemException.BadInput($"'{name}' must be a time in Unix milliseconds.");
}
