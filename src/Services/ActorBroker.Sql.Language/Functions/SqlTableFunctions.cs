namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions that turn one row into several rows.</summary>
internal static class SqlTableFunctions
{
    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Table("EXPLODE", "Returns one row for each element.").Add("ARRAY<T> array", "T", a => a[0]);
        registry.Table("CUBE_EXPLODE", "Returns one row for each distinct way to replace elements with NULL.")
            .Bind("ARRAY<T> array", "ARRAY<T>", call => a => Cube((object?[])a[0]!, call));
    }

    private static object?[] Cube(object?[] items, SqlCallSite call)
    {
        int[] positions = [.. Enumerable.Range(0, items.Length).Where(i => items[i] is not null).Reverse()];
        var count = Math.Pow(2, positions.Length);
        call.CheckSize(long.CreateSaturating(count * items.Length * sizeof(long)));
        var rows = new object?[checked((int)count)];
        for (var mask = 0; mask < rows.Length; mask++)
        {
            var row = new object?[items.Length];
            foreach (var (bit, position) in positions.Index())
            {
                row[position] = (mask & (1 << bit)) == 0 ? null : items[position];
            }

            rows[mask] = row;
        }

        return rows;
    }
}
