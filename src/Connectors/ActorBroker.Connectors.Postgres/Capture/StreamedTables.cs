using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>The tables that the stream has announced. Each is looked up in the catalog when a change first needs it.</summary>
/// <param name="ignored">The tables whose changes a pending snapshot contains.</param>
internal sealed class StreamedTables(CdcSettings settings, PgCatalog catalog, IReadOnlySet<uint> ignored)
{
    private const int MaxVisibilityChecks = 100;

    private static readonly TimeSpan VisibilityDelay = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<uint, PgRelation> relations = [];
    private readonly Dictionary<uint, CapturedTable> described = [];
    private PgRelation? missing;

    public bool HasStaleEnums => catalog.Mapper.HasStaleEnums;

    public void Announce(PgRelation relation)
    {
        var (oid, schema, name) = relation.Name;
        described.Remove(oid);
        relations.Remove(oid);
        if (settings.Captures(schema, name) && !ignored.Contains(oid))
        {
            relations[oid] = relation;
        }
    }

    /// <summary>Returns false if <see cref="LoadAsync"/> must run first. The table is null if it is not captured.</summary>
    public bool TryGet(uint oid, out CapturedTable? table) =>
        described.TryGetValue(oid, out table) || !relations.TryGetValue(oid, out missing);

    public async Task LoadAsync(uint transactionId, CancellationToken cancellationToken)
    {
        // The transaction may have changed the catalog. The wait is limited because the commit can be waiting for a standby.
        for (var check = 0; check < MaxVisibilityChecks && !(await catalog.Session.VisibilityAsync()).Sees(transactionId); check++)
        {
            await Task.Delay(VisibilityDelay, settings.Context.Time, cancellationToken);
        }

        if (HasStaleEnums)
        {
            await catalog.LoadEnumsAsync();
            described.Clear();
        }
        else if (missing is { Columns: var columns })
        {
            var table = described[missing.Name.Oid] = new(settings, catalog.Mapper, await catalog.DescribeAsync(missing));
            if (columns.Any(static column => column.InIdentity) && table.KeyColumns.Any(index => !columns[index].InIdentity))
            {
                settings.Logger.KeyOutsideIdentity(table.Name.Id);
            }
        }
    }
}
