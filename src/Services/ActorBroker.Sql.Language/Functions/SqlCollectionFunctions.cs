using System.Numerics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions on arrays and maps.</summary>
internal static class SqlCollectionFunctions
{
    private const string Category = "Collections";
    private const int NumberElementSize = 32;

    private static readonly SqlValueComparer Comparer = SqlValueComparer.Instance;

    public static void Register(SqlFunctionRegistry registry)
    {
        RegisterArrays(registry);
        RegisterSets(registry);
        RegisterMaps(registry);
    }

    /// <summary>Returns the elements of an ARRAY, or no elements for NULL.</summary>
    public static object?[] Items(object? array) => (object?[]?)array ?? [];

    /// <summary>Builds a MAP in which the last value of each key wins.</summary>
    public static SqlMap ToMap(IEnumerable<(object? Key, object? Value)> entries)
    {
        var map = new SqlMap();
        foreach (var (key, value) in entries)
        {
            map[key ?? throw new SqlValueException("A map key cannot be NULL.")] = value;
        }

        return map;
    }

    /// <summary>Returns the entries of a MAP, or no entries for NULL.</summary>
    public static IEnumerable<(object? Key, object? Value)> Entries(object? map) =>
        ((SqlMap?)map)?.Select(entry => ((object?)entry.Key, entry.Value)) ?? [];

    private static void RegisterArrays(SqlFunctionRegistry registry)
    {
        registry.Scalar("ARRAY_CONCAT", Category, "Concatenates two arrays. If one is NULL, returns the other.")
            .Add("ARRAY<T>? left, ARRAY<T>? right", "ARRAY<T>", a => a[0] is null ? a[1] : Items(a[0]).Concat(Items(a[1])).ToArray());
        registry.Scalar("ARRAY_CONTAINS", Category, "Returns whether the array contains the value, or false for a NULL array.")
            .Add("ARRAY<T>? array, T? value", "BOOLEAN", a => SqlValues.Box(Enumerable.Contains(Items(a[0]), a[1], Comparer)));
        registry.Scalar("ARRAY_JOIN", Category, "Joins the elements as text. The default delimiter is a comma.")
            .Bind("ARRAY<T> array", "STRING", call => a => Join(Items(a[0]), ",", call))
            .Bind("ARRAY<T> array, STRING? delimiter", "STRING", call => a => Join(Items(a[0]), (string?)a[1] ?? "", call));
        registry.Scalar("ARRAY_LENGTH", Category, "Returns the number of elements.").Add("ARRAY<T> array", "INT", a => Items(a[0]).Length);
        registry.Scalar("ARRAY_MAX", Category, "Returns the largest element that is not NULL.")
            .Bind("ARRAY<T> array", "T", call => OverElements(SqlNumberFunctions.Extreme(call.RequireOrder(), 1)));
        registry.Scalar("ARRAY_MIN", Category, "Returns the smallest element that is not NULL.")
            .Bind("ARRAY<T> array", "T", call => OverElements(SqlNumberFunctions.Extreme(call.RequireOrder(), -1)));
        registry.Scalar("ARRAY_REMOVE", Category, "Removes every element that equals the value, which may be NULL.")
            .Add("ARRAY<T> array, T? value", "ARRAY<T>", a => Remove(Items(a[0]), a[1]));
        registry.Scalar("ARRAY_SORT", Category, "Sorts in the direction 'ASC' (the default) or 'DESC'. NULL elements come last.")
            .Bind("ARRAY<T> array", "ARRAY<T>", call => Sort(call.RequireOrder()))
            .Bind("ARRAY<T> array, STRING direction", "ARRAY<T>", call => Sort(call.RequireOrder()));
        registry.Scalar("SLICE", Category, "Returns the elements between two inclusive positions, or NULL if either is out of range.")
            .Add("ARRAY<T> array, BIGINT from, BIGINT to", "ARRAY<T>", a => Slice(Items(a[0]), (long)a[1]!, (long)a[2]!));
        registry.Scalar("GENERATE_SERIES", Category, "Returns the numbers from start to end, inclusive. The default step is 1 or -1.")
            .Bind("INT start, INT end", "ARRAY<INT>", Series<int>)
            .Bind("INT start, INT end, INT step", "ARRAY<INT>", Series<int>)
            .Bind("BIGINT start, BIGINT end", "ARRAY<BIGINT>", Series<long>)
            .Bind("BIGINT start, BIGINT end, BIGINT step", "ARRAY<BIGINT>", Series<long>);
    }

    private static void RegisterSets(SqlFunctionRegistry registry)
    {
        registry.Scalar("ARRAY_DISTINCT", Category, "Returns the distinct elements, in order of first occurrence.")
            .Add("ARRAY<T> array", "ARRAY<T>", a => Items(a[0]).Distinct(Comparer).ToArray());
        registry.Scalar("ARRAY_EXCEPT", Category, "Returns the distinct elements of the left array that are not in the right array.")
            .Add("ARRAY<T> left, ARRAY<T> right", "ARRAY<T>", a => Items(a[0]).Except(Items(a[1]), Comparer).ToArray());
        registry.Scalar("ARRAY_INTERSECT", Category, "Returns the distinct elements that are in both arrays.")
            .Add("ARRAY<T> left, ARRAY<T> right", "ARRAY<T>", a => Items(a[0]).Intersect(Items(a[1]), Comparer).ToArray());
        registry.Scalar("ARRAY_UNION", Category, "Returns the distinct elements that are in either array.")
            .Add("ARRAY<T> left, ARRAY<T> right", "ARRAY<T>", a => Items(a[0]).Union(Items(a[1]), Comparer).ToArray());
    }

    private static void RegisterMaps(SqlFunctionRegistry registry)
    {
        registry.Scalar("AS_MAP", Category, "Pairs keys with values, up to the end of the shorter array.")
            .Add("ARRAY<K> keys, ARRAY<V> values", "MAP<K, V>", a => ToMap(Items(a[0]).Zip(Items(a[1]))));
        registry.Scalar("ENTRIES", Category, "Returns the entries as structs with the fields K and V, optionally sorted by key.")
            .Bind("MAP<K, V> map, BOOLEAN sorted", "ARRAY<STRUCT>", EntryStructs);
        registry.Scalar("MAP_KEYS", Category, "Returns the keys of a map.")
            .Add("MAP<K, V> map", "ARRAY<K>", a => ((SqlMap)a[0]!).Keys.ToArray());
        registry.Scalar("MAP_VALUES", Category, "Returns the values of a map.")
            .Add("MAP<K, V> map", "ARRAY<V>", a => ((SqlMap)a[0]!).Values.ToArray());
        registry.Scalar("MAP_UNION", Category, "Merges two maps, preferring the right map's values. If one is NULL, returns the other.")
            .Add("MAP<K, V>? left, MAP<K, V>? right", "MAP<K, V>", a => a[0] is null ? a[1] : ToMap(Entries(a[0]).Concat(Entries(a[1]))));
    }

    private static SqlFunctionBody OverElements(SqlFunctionBody body) => a => body(Items(a[0]));

    private static object?[] Remove(object?[] items, object? value) => Array.FindAll(items, item => !Comparer.Equals(item, value));

    private static object?[]? Slice(object?[] items, long from, long to) =>
        from >= 1 && from - 1 <= to && to <= items.Length ? items[((int)from - 1)..(int)to] : null;

    private static string Join(object?[] items, string delimiter, SqlCallSite call)
    {
        long length = -delimiter.Length;
        return string.Join(delimiter, items.Select(item =>
        {
            var text = SqlValues.ToText(item);
            call.CheckSize(sizeof(char) * (length += text.Length + delimiter.Length));
            return text;
        }));
    }

    private static SqlFunctionBody Sort(SqlValueComparer comparer) => a =>
    {
        var nullsLast = Items(a[0]).OrderBy(item => item is null);
        return (a is [_, string direction] ? direction.ToUpperInvariant() : "ASC") switch
        {
            "ASC" or "ASCENDING" => nullsLast.ThenBy(item => item, comparer).ToArray(),
            "DESC" or "DESCENDING" => nullsLast.ThenByDescending(item => item, comparer).ToArray(),
            _ => throw new SqlValueException("The direction must be 'ASC' or 'DESC'."),
        };
    };

    private static SqlFunctionBody Series<T>(SqlCallSite call)
        where T : IBinaryInteger<T> => a =>
        {
            var start = Int128.CreateChecked((T)a[0]!);
            var distance = Int128.CreateChecked((T)a[1]!) - start;
            var step = a.Length > 2 ? Int128.CreateChecked((T)a[2]!) : distance < 0 ? -1 : 1;
            if (step == 0 || Int128.Sign(distance) == -Int128.Sign(step))
            {
                throw new SqlValueException("The step must not be 0, and it must lead from the start toward the end.");
            }

            var count = (distance / step) + 1;
            call.CheckSize(long.CreateSaturating(count * NumberElementSize));
            return Enumerable.Range(0, checked((int)count)).Select(i => (object?)T.CreateChecked(start + (i * step))).ToArray();
        };

    private static SqlFunctionBody EntryStructs(SqlCallSite call)
    {
        var type = SqlType.Struct(new SqlField("K", call.Types[0].Key), new SqlField("V", call.Types[0].Value));
        var comparer = (call with { Types = [call.Types[0].Key] }).RequireOrder();
        call.ReturnType = SqlType.Array(type);
        return a => (a[1] is true ? Entries(a[0]).OrderBy(entry => entry.Key, comparer) : Entries(a[0]))
            .Select(entry => (object?)new SqlStruct(type, [entry.Key, entry.Value]))
            .ToArray();
    }
}
