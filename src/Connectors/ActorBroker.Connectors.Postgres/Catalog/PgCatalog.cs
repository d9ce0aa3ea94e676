using ActorBroker.Connectors.Postgres.Settings;
using ActorBroker.Connectors.Postgres.Types;

namespace ActorBroker.Connectors.Postgres.Catalog;

/// <summary>Reads the definitions of tables and types.</summary>
internal sealed class PgCatalog(PgSession session, PgTypeMapper mapper)
{
    private const string ColumnsQuery = """
        SELECT attname::text, atttypid, atttypmod, NOT (attnotnull OR typnotnull),
               CASE WHEN attgenerated = '' THEN pg_get_expr(adbin, adrelid) END
        FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
        WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum
        """;

    private const string KeyQuery = """
        SELECT ARRAY(SELECT attname::text FROM unnest(indkey) WITH ORDINALITY k(number, place)
                     JOIN pg_attribute ON attrelid = indrelid AND attnum = number WHERE place <= indnkeyatts ORDER BY place),
                     (to_jsonb(pg_index) ->> 'indnullsnotdistinct')::bool IS TRUE
        FROM pg_index JOIN pg_class c ON c.oid = indexrelid
        WHERE indrelid = $1 AND indisunique AND indisvalid AND indexprs IS NULL AND indpred IS NULL
        ORDER BY indisprimary DESC, indisreplident DESC, relname LIMIT 1
        """;

    private const string TypeQuery = """
        SELECT typname::text, CASE WHEN typinput = 'array_in'::regproc THEN 'a' ELSE typtype END, greatest(typbasetype, typelem), typtypmod
        FROM pg_type WHERE oid = $1
        """;

    private const string EnumsQuery = """
        SELECT t.oid, typname::text, ARRAY(SELECT enumlabel::text FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)
        FROM pg_type t WHERE typtype = 'e'
        """;

    private readonly Dictionary<uint, PgType> types = [];

    public PgSession Session => session;

    public PgTypeMapper Mapper => mapper;

    public static async Task<PgCatalog> LoadAsync(PgSession session, CdcSettings settings)
    {
        var catalog = new PgCatalog(session, new(settings, await session.ScalarAsync<int>("SELECT scale(0::money::numeric)")));
        await catalog.LoadEnumsAsync();
        return catalog;
    }

    /// <summary>Lists the user tables that satisfy a constant SQL condition on <c>pg_class c</c>.</summary>
    public static Task<List<PgTableName>> ListAsync(PgSession session, string condition = "true", params object?[] parameters) =>
        session.QueryAsync(
            $"""
            SELECT c.oid, nspname::text, relname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p') AND nspname !~ '^pg_' AND nspname <> 'information_schema' AND relname <> 'spatial_ref_sys'
            AND {condition} ORDER BY 2, 3
            """,
            static row => new PgTableName(row.GetFieldValue<uint>(0), row.GetString(1), row.GetString(2)),
            parameters);

    public static async Task WarnAboutRowSecurityAsync(PgSession session, CdcSettings settings, PgTableName table)
    {
        if (await session.ScalarAsync<bool>("SELECT row_security_active($1::oid)", table.Oid))
        {
            settings.Logger.RowsMayBeHidden(table.Id);
        }
    }

    public async Task LoadEnumsAsync()
    {
        foreach (var (oid, name, labels) in await session.QueryAsync(
            EnumsQuery, static row => (row.GetFieldValue<uint>(0), row.GetString(1), row.GetFieldValue<string[]>(2))))
        {
            types.TryAdd(oid, new(name, PgTypeKind.Enum));
            types[oid].Labels = labels;
            types[oid].KnownLabels.UnionWith(labels);
        }

        mapper.HasStaleEnums = false;
    }

    /// <summary>Returns the current definition, without columns if the table was dropped.</summary>
    public async Task<PgTable> DescribeAsync(PgTableName table)
    {
        var columns = new List<PgColumn>();
        foreach (var (name, type, modifier, isNullable, expression) in await session.QueryAsync(
            ColumnsQuery,
            static row => (row.GetString(0), row.GetFieldValue<uint>(1), row.GetInt32(2), row.GetBoolean(3), row[4] as string),
            table.Oid))
        {
            columns.Add(new(name, await TypeAsync(type), modifier, isNullable, expression));
        }

        var (key, isNullUnique) = (await session.QueryAsync(
            KeyQuery, static row => (row.GetFieldValue<string[]>(0), row.GetBoolean(1)), table.Oid)).FirstOrDefault(([], true));
        var found = new PgTable(table, [.. columns], key);
        return found with { HasNullableKey = !isNullUnique && !found.CanPageBy(key) };
    }

    /// <summary>Adds nullability, defaults and the key's order from the catalog, which may be newer than the relation.</summary>
    public async Task<PgTable> DescribeAsync(PgRelation relation)
    {
        var current = await DescribeAsync(relation.Name);
        var columns = new List<PgColumn>();
        foreach (var (inIdentity, name, type, modifier) in relation.Columns)
        {
            var known = current.Columns.ElementAtOrDefault(current.IndexOf(name));
            var isNullable = !(inIdentity && relation.Identity != 'f') && known is not { IsNullable: false };
            columns.Add(new(name, await TypeAsync(type), modifier, isNullable, known?.Default));
        }

        var table = current with { Columns = [.. columns], IsStreamed = true };
        var identity = relation.Columns.Where(static column => column.InIdentity).Select(static column => column.Name).ToArray();
        if (relation.Identity == 'd' && identity.Length > 0)
        {
            // The default identity is the primary key at the time of the change.
            return identity.ToHashSet().SetEquals(table.UniqueKey) ? table : table with { UniqueKey = identity };
        }

        return table.UniqueKey.Length > 0 && table.UniqueKey.All(name => table.IndexOf(name) >= 0)
            ? table
            : table with { UniqueKey = relation.Identity == 'i' ? identity : [] };
    }

    private async Task<PgType> TypeAsync(uint oid)
    {
        if (types.TryGetValue(oid, out var type))
        {
            return type;
        }

        var rows = await session.QueryAsync(
            TypeQuery, static row => (row.GetString(0), row.GetChar(1), row.GetFieldValue<uint>(2), row.GetInt32(3)), oid);
        if (rows is [(_, 'e', _, _)])
        {
            await LoadEnumsAsync();
            return await TypeAsync(oid);
        }

        return types[oid] = rows switch
        {
            [(var name, 'd', var inner, var modifier)] => new(name, PgTypeKind.Domain, await TypeAsync(inner), modifier),
            [(var name, 'a', var inner, _)] => new(name, PgTypeKind.Array, await TypeAsync(inner)),
            [var (name, kind, _, _)] => new(name, kind == 'c' ? PgTypeKind.Composite : PgTypeKind.Base),

            // The type was dropped after the change.
            _ => new("text", PgTypeKind.Base),
        };
    }
}
