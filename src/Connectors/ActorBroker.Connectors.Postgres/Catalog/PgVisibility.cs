using System.Globalization;

namespace ActorBroker.Connectors.Postgres.Catalog;

/// <summary>The transactions that a query sees. A commit can be streamed shortly before it becomes visible.</summary>
internal sealed class PgVisibility
{
    private readonly HashSet<uint> running;

    /// <param name="snapshot">A <c>pg_snapshot</c>: <c>xmin:xmax:running,running</c>.</param>
    public PgVisibility(string snapshot)
    {
        var ids = Array.ConvertAll(
            snapshot.Split([':', ','], StringSplitOptions.RemoveEmptyEntries), static id => long.Parse(id, CultureInfo.InvariantCulture));
        NextTransactionId = ids[1];
        running = [.. ids[2..].Select(static id => (uint)id)];
    }

    public long NextTransactionId { get; }

    // The stream has only the low 32 bits of an id, which wrap around.
    public bool Sees(uint committed) => (int)(committed - (uint)NextTransactionId) < 0 && !running.Contains(committed);
}
