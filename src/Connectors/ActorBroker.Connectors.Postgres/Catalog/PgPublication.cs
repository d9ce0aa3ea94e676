using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Settings;
using Npgsql;

namespace ActorBroker.Connectors.Postgres.Catalog;

/// <summary>Creates, updates and checks the publication and the replica identities of its tables.</summary>
internal sealed class PgPublication(PgSession session, CdcSettings settings)
{
    private const string IsLogged = "relpersistence = 'p'";
    private const string IsPublished = "(nspname, relname) IN (SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $1)";
    private const string HasNoIdentity = """
        relkind = 'r' AND relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indimmediate
            AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END)
        """;

    private const string IsMember =
        "c.oid IN (SELECT prrelid FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $1)";

    /// <summary>Lists each table that stores rows, followed by the partitioned tables that it belongs to.</summary>
    private const string LineagesQuery =
        "SELECT oid || ARRAY(SELECT relid::oid FROM pg_partition_ancestors(oid)) FROM pg_class WHERE relkind = 'r'";

    private readonly CdcOptions options = settings.Options;

    /// <summary>Warns about tables that the application cannot update once they are published. Append-only tables are fine.</summary>
    public async Task CheckAsync()
    {
        var unidentified = $"{IsLogged} AND {HasNoIdentity}";
        var tables = (await FindAsync(), options.PublicationMode) switch
        {
            (not true, PublicationMode.Filtered) => await CapturedAsync(unidentified),
            (null, PublicationMode.AllTables) => await PgCatalog.ListAsync(session, unidentified),
            _ => await PgCatalog.ListAsync(session, $"{unidentified} AND {IsPublished}", options.PublicationName),
        };
        tables.ForEach(table => settings.Logger.NoReplicaIdentity(table.Id));
    }

    /// <returns>Whether the publication was created.</returns>
    public async Task<bool> EnsureAsync(BoundedLock locks, CancellationToken cancellationToken)
    {
        await SetIdentitiesAsync(locks, cancellationToken);
        await CheckAsync();
        await WarnAboutUnmatchedNamesAsync();
        var isForAllTables = await FindAsync();
        var name = PgSession.Quote(options.PublicationName);
        try
        {
            if (isForAllTables is null)
            {
                var scope = options.PublicationMode switch
                {
                    PublicationMode.NoTables => "",
                    PublicationMode.Filtered => $"FOR {TableList(await WantedAsync())}",
                    _ => "FOR ALL TABLES",
                };
                await session.ExecuteAsync($"CREATE PUBLICATION {name} {scope} WITH (publish_via_partition_root={options.PublishViaRoot})");
            }
            else if (isForAllTables is false && options.PublicationMode == PublicationMode.Filtered)
            {
                await UpdateTablesAsync(name);
            }
        }
        catch (PostgresException error)
            when (isForAllTables is null && error.SqlState is PostgresErrorCodes.DuplicateObject or PostgresErrorCodes.UniqueViolation)
        {
            // Another connector has just created it.
            return await EnsureAsync(locks, cancellationToken);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new PluginSettingsException("publication.autocreate.mode", $"Failed to set up publication {name}: {error.MessageText}. "
                + "Create it as a privileged user and set publication.autocreate.mode=disabled.");
        }

        await WarnAboutUnpublishedTablesAsync();
        return isForAllTables is null;
    }

    // Without ONLY, excluded child tables would be published too. Partitions are published either way.
    private static string TableList(IEnumerable<PgTableName> tables) =>
        "TABLE " + string.Join(", ", tables.Select(static table => "ONLY " + table.Quoted));

    // SET TABLE would discard row filters and column lists, and requires ownership even if nothing changes.
    private async Task UpdateTablesAsync(string name)
    {
        var wanted = await WantedAsync();
        var members = await PgCatalog.ListAsync(session, IsMember, options.PublicationName);
        if (wanted.Except(members).ToList() is [_, ..] added)
        {
            await session.ExecuteAsync($"ALTER PUBLICATION {name} ADD {TableList(added)}");
        }

        if (members.Except(wanted).ToList() is [_, ..] removed)
        {
            await session.ExecuteAsync($"ALTER PUBLICATION {name} DROP {TableList(removed)}");
            removed.ForEach(table => settings.Logger.TableUnpublished(table.Id, options.PublicationName));
        }
    }

    private async Task WarnAboutUnpublishedTablesAsync()
    {
        var captured = (await CapturedAsync("true")).ToDictionary(static table => table.Oid);
        var published = (await PgCatalog.ListAsync(session, IsPublished, options.PublicationName)).ToDictionary(static table => table.Oid);
        var reported = new HashSet<PgTableName>();
        foreach (var lineage in await session.QueryAsync(LineagesQuery, static row => row.GetFieldValue<uint[]>(0)))
        {
            var table = lineage.Select(captured.GetValueOrDefault).OfType<PgTableName>().FirstOrDefault();
            var publishedAs = lineage.Select(published.GetValueOrDefault).OfType<PgTableName>().LastOrDefault();
            if (table is null || (publishedAs is not null && captured.ContainsKey(publishedAs.Oid)) || !reported.Add(table))
            {
                continue;
            }

            if (publishedAs is null)
            {
                settings.Logger.TableNotPublished(table.Id, options.PublicationName);
            }
            else
            {
                settings.Logger.PublishedUnderOtherName(table.Id, publishedAs.Id, options.PublicationName);
            }
        }
    }

    private async Task WarnAboutUnmatchedNamesAsync()
    {
        const string Setting = "table.include.list";
        var tables = (await PgCatalog.ListAsync(session)).ConvertAll(static table => table.Id);
        foreach (var pattern in NamePatterns.Split(options.IncludedTables))
        {
            if (!tables.Exists(new NamePatterns(Setting, pattern).Matches))
            {
                settings.Logger.NoTableMatches(pattern, Setting);
            }
        }

        if (options.SignalTable is { Length: > 0 } signals && !tables.Contains(signals))
        {
            settings.Logger.NoTableMatches(signals, "signal.data.collection");
        }
    }

    /// <summary>Returns whether the publication is for all tables, or null if it is yet to be created.</summary>
    private async Task<bool?> FindAsync()
    {
        var found = await session.ScalarAsync<bool?>("SELECT puballtables FROM pg_publication WHERE pubname = $1", options.PublicationName);
        return found is not null || options.PublicationMode != PublicationMode.Disabled ? found : throw new PluginSettingsException(
            "publication.name", "The publication does not exist. Create it, or change publication.autocreate.mode.");
    }

    private async Task<List<PgTableName>> WantedAsync() => await CapturedAsync(IsLogged) is { Count: > 0 } tables
        ? tables
        : throw new PluginSettingsException("table.include.list", "No table matches the filters. Patterns must match all of schema.table.");

    private async Task<List<PgTableName>> CapturedAsync(string condition, params object?[] parameters) =>
        (await PgCatalog.ListAsync(session, condition, parameters)).FindAll(table => settings.Captures(table.Schema, table.Name));

    private async Task<bool> TryAlterAsync(string statement, int waitMs)
    {
        try
        {
            await session.ExecuteAsync($"BEGIN; SET LOCAL lock_timeout = {waitMs}; {statement}; COMMIT");
            return true;
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            await session.ExecuteAsync("ROLLBACK");
            return false;
        }
    }

    private async Task SetIdentitiesAsync(BoundedLock locks, CancellationToken cancellationToken)
    {
        // ALTER TABLE takes an exclusive lock, so it runs only where the identity differs.
        const string Differs = """
            (relreplident <> $1 OR relreplident = 'i' AND NOT EXISTS (
                SELECT FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE indrelid = c.oid AND indisreplident AND i.relname = $2))
            """;
        foreach (var (tables, kind, index) in settings.ReplicaIdentities)
        {
            var identity = kind == "INDEX" ? $"USING INDEX {PgSession.Quote(index)}" : kind;
            var different = await CapturedAsync(Differs, char.ToLowerInvariant(kind[0]), index);
            foreach (var table in different.Where(table => tables.Matches(table.Id)))
            {
                await locks.AcquireAsync(
                    $"the replica identity of {table.Id}",
                    "remove the table from replica.identity.autoset.values",
                    waitMs => TryAlterAsync($"ALTER TABLE {table.Quoted} REPLICA IDENTITY {identity}", waitMs),
                    cancellationToken);
            }
        }
    }
}
