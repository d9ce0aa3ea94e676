using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;
using static ActorBroker.Sql.Language.Functions.SqlCollectionFunctions;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The aggregate functions that retain input values.</summary>
internal static class SqlCollectionAggregates
{
    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Aggregate("COLLECT_LIST", "Returns all values, including NULL. Supports tables.").Fold("T? value", "ARRAY<T>", Collect);
        registry.Aggregate("COLLECT_SET", "Returns the distinct values, including NULL.")
            .Fold("T? value", "ARRAY<T>", call => Collect(call).Distinct(call) with { Result = state => state });
        registry.Aggregate("HISTOGRAM", "Counts the occurrences of each value. Supports tables.")
            .Fold("STRING value", "MAP<STRING, BIGINT>", Histogram);
        registry.Aggregate("TOPK", "Returns the k largest values. With other columns, returns structs of sort_col, col0, col1 and so on.")
            .Fold("T value, INT k", "ARRAY<T>", call => Top(call, call.RequireOrder(), distinct: false))
            .Fold("T value, ANY? other, ANY?... more, INT k", "ARRAY<STRUCT>", TopRows);
        registry.Aggregate("TOPKDISTINCT", "Returns the k largest distinct values.")
            .Fold("T value, INT k", "ARRAY<T>", call => Top(call, call.RequireOrder(), distinct: true));
        foreach (var (name, end, latest) in new[] { ("EARLIEST_BY_OFFSET", "first", false), ("LATEST_BY_OFFSET", "last", true) })
        {
            registry.Aggregate(name, $"Returns the {end} value, or the {end} n values, in processing order. Ignores NULL by default.")
                .Fold("T value", "T", call => ByOffset(call, latest))
                .Fold("T value, BOOLEAN ignoreNulls", "T", call => ByOffset(call, latest))
                .Fold("T value, INT n", "ARRAY<T>", call => ByOffset(call, latest))
                .Fold("T value, INT n, BOOLEAN ignoreNulls", "ARRAY<T>", call => ByOffset(call, latest));
        }
    }

    private static SqlAggregation Collect(SqlCallSite call) => new(
        call.ReturnType,
        Array.Empty<object?>(),
        (state, value) => call.Bounded<object?[]>([.. Items(state), value]),
        (left, right) => call.Bounded<object?[]>([.. Items(left), .. Items(right)]))
    {
        IncludesNulls = true,
        Buffer = () => new ListBuffer(call),
        Subtract = (state, value) =>
        {
            var index = Array.FindLastIndex(Items(state), item => SqlValueComparer.Instance.Equals(item, value));
            return Items(state).Where((_, i) => i != index).ToArray();
        },
    };

    private static SqlAggregation Histogram(SqlCallSite call)
    {
        return new(call.ReturnType, new SqlMap(), (state, value) => Add(state, [(value, 1L)]), (left, right) => Add(left, Entries(right)))
        {
            Subtract = (state, value) => Add(state, [(value, -1L)]),
            Buffer = () => new HistogramBuffer(call),
        };

        SqlMap Add(object? state, IEnumerable<(object? Key, object? Value)> changes)
        {
            var counts = ToMap(Entries(state));
            foreach (var (key, change) in changes)
            {
                if (Increment(counts, key!, (long)change!) <= 0)
                {
                    counts.Remove(key!);
                }
            }

            return call.Bounded(counts);
        }
    }

    private static long Increment(SqlMap counts, object key, long change) =>
        (long)(counts[key] = ((long?)counts.GetValueOrDefault(key) ?? 0) + change);

    private static SqlAggregation TopRows(SqlCallSite call)
    {
        var type = SqlType.Struct(call.Types[..^1].Select((column, i) => new SqlField(i == 0 ? "sort_col" : $"col{i - 1}", column)));
        var order = call.RequireOrder();
        call.ReturnType = SqlType.Array(type);
        var comparer = Comparer<object?>.Create((x, y) => order.Compare(Field(x, 0), Field(y, 0)));
        return Top(call, comparer, distinct: false) with { Input = a => new SqlStruct(type, a[..^1].ToArray()) };
    }

    private static SqlAggregation Top(SqlCallSite call, IComparer<object?> comparer, bool distinct)
    {
        var k = RequireCount(call, call.Types.Length - 1);
        return new(call.ReturnType, Array.Empty<object?>(), Add, Merge);

        object? Add(object? state, object? value)
        {
            var items = Items(state);
            var index = Array.FindLastIndex(items, item => comparer.Compare(item, value) >= 0) + 1;
            return index == k || (distinct && index > 0 && comparer.Compare(items[index - 1], value) == 0)
                ? state
                : call.Bounded<object?[]>([.. items[..index], value, .. items[index..Math.Min(items.Length, k - 1)]]);
        }

        object? Merge(object? left, object? right)
        {
            var all = distinct ? Items(left).Union(Items(right), SqlValueComparer.Instance) : Items(left).Concat(Items(right));
            return call.Bounded(all.OrderDescending(comparer).Take(k).ToArray());
        }
    }

    // Sessions merge in event-time order, so each value carries a sequence number that restores the processing order.
    // The sequence follows the clock, so that it also increases after a restart or on another node.
    private static SqlAggregation ByOffset(SqlCallSite call, bool latest)
    {
        var returnsArray = call.Types is [_, { Kind: SqlTypeKind.Int }, ..];
        var count = returnsArray ? RequireCount(call, 1) : 1;
        var entryType = SqlType.Struct(new SqlField("SEQUENCE", SqlType.BigInt), new SqlField("VALUE", call.Types[0]));
        long lastSequence = 0;
        return new(SqlType.Array(entryType), Array.Empty<object?>(), Add, (x, y) => Trim([.. Items(x).Concat(Items(y)).OrderBy(Sequence)]))
        {
            IncludesNulls = call.Types is [_, .., { Kind: SqlTypeKind.Boolean }] && !call.RequireConstant<bool>(call.Types.Length - 1),
            Result = state =>
                returnsArray ? Array.ConvertAll(Items(state), entry => Field(entry, 1)) : Field(Items(state).FirstOrDefault(), 1),
        };

        object? Add(object? state, object? value)
        {
            var entries = Items(state);
            if (!latest && entries.Length == count)
            {
                return state;
            }

            var now = call.Limits.Time.GetUtcNow().UtcTicks;
            var sequence = Interlocked.Increment(ref lastSequence);
            if (sequence < now)
            {
                Interlocked.CompareExchange(ref lastSequence, now, sequence);
            }

            sequence = Math.Max(Math.Max(sequence, now), Sequence(entries.LastOrDefault()) + 1);
            return Trim([.. entries, new SqlStruct(entryType, [sequence, value])]);
        }

        object?[] Trim(object?[] entries) =>
            call.Bounded(entries.Length <= count ? entries : latest ? entries[^count..] : entries[..count]);

        static long Sequence(object? entry) => (long?)Field(entry, 0) ?? 0;
    }

    private static object? Field(object? value, int index) => ((SqlStruct?)value)?.Values[index];

    private static int RequireCount(SqlCallSite call, int index) => call.RequireConstant<int>(index) is > 0 and var count
        ? count
        : throw new SqlException($"Argument {index + 1} of {call.Name} must be at least 1.", call.Span);

    private sealed class ListBuffer(SqlCallSite call) : ISqlAggregateBuffer
    {
        private readonly List<object?> items = [];

        public long Size { get; private set; }

        public void Add(object? input)
        {
            call.CheckSize(Size += sizeof(long) + SqlValues.EstimateSize(input));
            items.Add(input);
        }

        public object? Result() => items.ToArray();
    }

    private sealed class HistogramBuffer(SqlCallSite call) : ISqlAggregateBuffer
    {
        private const int EntrySize = 48;
        private readonly SqlMap counts = [];

        public long Size { get; private set; }

        public void Add(object? input)
        {
            if (Increment(counts, input!, 1) == 1)
            {
                call.CheckSize(Size += EntrySize + SqlValues.EstimateSize(input));
            }
        }

        public object? Result() => ToMap(Entries(counts));
    }
}
