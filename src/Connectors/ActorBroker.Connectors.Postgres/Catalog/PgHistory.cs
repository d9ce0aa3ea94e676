using System.Text;
using ActorBroker.Connectors.Postgres.Settings;
using Npgsql.Replication;
using NpgsqlTypes;

namespace ActorBroker.Connectors.Postgres.Catalog;

/// <summary>Identifies a WAL. Another cluster, or a promoted replica from the point of its promotion, uses the same LSNs.</summary>
/// <param name="Version">The server's major version.</param>
internal sealed record PgHistory(string SystemId, long Timeline, long Version)
{
    /// <summary>Returns the server's history, and why it does not contain an LSN of a stored history, or null.</summary>
    public static async Task<(PgHistory Current, string? Divergence)> CompareAsync(
        CdcSettings settings, PgHistory? stored, long lsn, CancellationToken cancellationToken)
    {
        await using var connection = new LogicalReplicationConnection(PgConnectionString.Build(settings));
        await connection.Open(cancellationToken);
        var system = await connection.IdentifySystem(cancellationToken);
        var current = new PgHistory(system.SystemId, system.Timeline, connection.PostgreSqlVersion.Major);

        // From version 17 on, pg_upgrade moves slots to a cluster with a new identifier.
        if (stored is null || stored == current || (stored.Version >= 17 && current.Version > stored.Version))
        {
            return (current, null);
        }

        if (stored.SystemId != current.SystemId)
        {
            return (current, $"is on another database cluster, with the system identifier {current.SystemId} instead of {stored.SystemId}");
        }

        var file = current.Timeline > 1
            ? Encoding.UTF8.GetString((await connection.TimelineHistory(system.Timeline, cancellationToken)).Content)
            : "";
        var forks = file.Split('\n').Select(static line => line.Split('\t'));
        var isAncestor = stored.Timeline == current.Timeline || forks.Any(fork =>
            fork is [var parent, var end, ..] && parent == $"{stored.Timeline}" && (long)(ulong)NpgsqlLogSequenceNumber.Parse(end) >= lsn);
        return (current, isAncestor ? null
            : $"is on timeline {current.Timeline}, which a failover or a restore has forked before that LSN of timeline {stored.Timeline}");
    }
}
