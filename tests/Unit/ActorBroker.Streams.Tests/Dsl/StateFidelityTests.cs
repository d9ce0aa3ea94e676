using System.Collections;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace ActorBroker.Streams.Tests;

/// <summary>An aggregate with the default serde equals the same fold in memory, or is rejected with its type's name.</summary>
public sealed partial class StateFidelityTests
{
    private static readonly StringComparer IgnoreCase = StringComparer.OrdinalIgnoreCase;

    private JsonSerializerOptions? json;

    [Fact]
    public void Stacks_keep_their_order()
    {
        Folds(() => new Stack<int>(), (stack, n) => Do(stack, () => stack.Push(n)), stack => string.Join(' ', stack));
        Folds(() => ImmutableStack<int>.Empty, (stack, n) => stack.Push(n), stack => string.Join(' ', stack));
        Folds(() => new Holder<Stack<string>>(new()), (one, n) => Do(one, () => one.Item.Push($"{n}")), one => string.Join(' ', one.Item));
    }

    [Fact]
    public void Private_state_is_stored()
    {
        Folds(() => new Meter(), (meter, n) => meter.Add(n), meter => meter.Report());
        Folds(() => new Scaled(3), (scaled, n) => scaled.Add(n), scaled => $"{scaled.Total}");
        Folds(() => default(Tally), (tally, n) => tally.Add(n), tally => $"{tally}");
        Folds(() => new StringBuilder(), (text, n) => text.Append(n), text => $"{text}");
        Folds(() => BigInteger.One, (product, n) => product * long.MaxValue * n, product => $"{product}");
    }

    [Fact]
    public void Members_keep_the_comparers_of_their_initializers() =>
        Folds(() => new Tags(), (tags, n) => tags.Add(n % 2 == 0 ? "JAM" : "jam"), tags => $"{tags.Names.Count} {tags.Counts["Jam"]}");

    [Fact]
    public void A_set_behind_an_interface_stays_a_set() =>
        Folds(() => new Article("a"), (one, n) => Do(one, () => one.Readers.Add(n % 2)), one => string.Join(' ', one.Readers));

    [Fact]
    public void A_collection_that_replaced_its_initializer_comes_back_as_it_was()
    {
        Folds(
            () => new Tags { Counts = [] },
            (tags, n) => tags.Add(n % 2 == 0 ? "JAM" : "jam"),
            tags => $"{tags.Names.Count} {tags.Counts.Count}");
        Folds(() => new Article("a") { Readers = [] }, (one, _) => Do(one, () => one.Readers.Add(1)), one => $"{one.Readers.Count}");

        var tags = new StreamBuilder().Serdes.Get<Tags>().ForState().Deserialize("""{"#counts#replaced":true,"counts":{"a":1}}"""u8);
        Assert.False(tags.Counts.ContainsKey("A"));
    }

    [Fact]
    public void A_table_stores_rows_whose_initializers_have_comparers()
    {
        var builder = new StreamBuilder();
        builder.Table<string, Article>("articles", "articles").ToStream().To("out");
        using var driver = new TopologyTestDriver(builder.Build());
        const string Row = """{"title":"a","readers":[1,1],"labels":{"x":1,"X":2}}""";

        driver.Write("articles", "full", Row);
        driver.Write("articles", "some", """{"title":"b","labels":{"x":1}}""");
        driver.Restart();

        Assert.Equal(Row, driver.ReadRaw("out")[0].ValueText);
        Assert.Equal([2, 1], driver.GetKeyValueStore<string, Article>("articles").All().Select(row => row.Value.Labels.Count));
    }

    [Fact]
    public void Private_fields_are_not_lost_silently()
    {
        Folds(
            () => new Hidden<ImmutableArray<int>>(),
            (one, n) => one.Change(all => all.IsDefault ? [n] : all.Add(n)),
            one => string.Join(' ', one.Read()));
        Rejects("Hidden<Object>.content", () => new Hidden<object>(), (one, n) => one.Change(_ => n));
        Rejects("Hidden<JsonNode>.content", () => new Hidden<JsonNode>(), (one, n) => one.Change(_ => n));
        Rejects("Sketch.bits", () => new Sketch(), (sketch, n) => sketch.Set(n));
        Rejects("Sketch.grid", () => new Sketch(), (sketch, n) => sketch.Count(n));
    }

    [Fact]
    public void A_private_index_of_mutable_objects_is_rejected()
    {
        Rejects("Basket.index shares", () => new Basket(), (basket, n) => basket.Add(n % 2, isListed: true));
        Folds(() => new Basket { Lines = [new()] }, (basket, n) => basket.Add(n % 2, isListed: false), basket => basket.Report());
    }

    [Fact]
    public void A_sink_gets_the_content_of_string_builders_and_big_integers()
    {
        var builder = new StreamBuilder();
        builder.Stream<string, int>("in").SelectValues(n => (new StringBuilder().Append(n), new BigInteger(n))).To("out");
        using var driver = new TopologyTestDriver(builder.Build());

        driver.Write("in", "k", 7);

        Assert.Equal("""{"item1":"7","item2":"7"}""", driver.ReadRaw("out")[0].ValueText);
    }

    [Fact]
    public void Scalars_keep_their_types_as_objects() => Folds(
        () => new Dictionary<string, object> { ["sum"] = 0L, ["name"] = "a", ["at"] = DateTime.UnixEpoch },
        (bag, n) => Do(bag, () => bag["sum"] = (long)bag["sum"] + n),
        bag => $"{bag["sum"]} {(string)bag["name"]} {((DateTime)bag["at"]).Kind}");

    [Fact]
    public void Ordinary_types_work_and_keep_their_bytes()
    {
        Folds(() => (Sum: 0, Max: double.NegativeInfinity), (pair, n) => (pair.Sum + n, Math.Max(pair.Max, n)), pair => $"{pair}");
        Folds(() => ImmutableSortedDictionary<int, int>.Empty, (map, n) => map.Add(-n, n), map => string.Join(' ', map));
        Folds(() => new HashSet<string>(StringComparer.Ordinal), (set, n) => Do(set, () => set.Add($"{n}")), set => $"{set.Count}");
        Folds(() => new Holder<IReadOnlyList<int>>([]), (one, n) => new([.. one.Item, n]), one => string.Join(' ', one.Item));
        Folds(() => new List<Animal>(), (all, n) => [.. all, new Cat(n)], all => string.Join(' ', all));
        Folds(() => new Cached(), (cached, n) => Do(cached, () => cached.Sum += n), cached => cached.Label());

        var state = new StreamBuilder().Serdes.Get<Cached>().ForState();
        Assert.Equal("""{"sum":2}""", Encoding.UTF8.GetString(state.Serialize(new() { Sum = 2 })));
    }

    [Fact]
    public void State_of_the_previous_release_and_the_current_format_load()
    {
        var meters = new StreamBuilder().Serdes.Get<Meter>().ForState();
        Assert.Equal("1 0 Infinity ", meters.Deserialize("""{"count":1,"sum":7}"""u8).Report());
        Assert.Equal("1 7 7 7", meters.Deserialize("""{"count":1,"sum":7,"#sum":7,"#min":7,"#recent":[7]}"""u8).Report());
        var tags = new StreamBuilder().Serdes.Get<Tags>().ForState().Deserialize("""{"names":["a"],"counts":{"a":1,"A":2}}"""u8);
        Assert.Equal(3, tags.Counts.Values.Sum());
        Assert.Equal(7, new StreamBuilder().Serdes.Get<object>().ForState().Deserialize("""{"#Int32":"7"}"""u8));
    }

    [Fact]
    public void What_json_cannot_restore_is_rejected()
    {
        Rejects("HashSet<String>", () => new HashSet<string>(IgnoreCase), (set, _) => set);
        Rejects("SortedSet<Int32>", () => new SortedSet<int>(Comparer<int>.Create((a, b) => b - a)), (set, _) => set);
        Rejects("ImmutableDictionary", () => ImmutableDictionary.Create<string, int>(IgnoreCase), (map, _) => map);
        Rejects("'item' of Holder", () => new Holder<ICollection<int>>(new HashSet<int>()), (one, _) => one);
        Rejects("PriorityQueue", () => new PriorityQueue<int, int>(), (queue, n) => Do(queue, () => queue.Enqueue(n, n)));
        Rejects("Capped.Limit", () => new Capped(), (list, n) => Do(list, () => list.Limit = n));
        Rejects("Chain.next", () => new Chain(), (chain, _) => chain.Prepend());
        Rejects("Circle", () => new List<Figure> { new(1) }, (all, n) => n < 3 ? all : [.. all, new Circle(n, n)]);
        Rejects("Circle", () => new Holder<IFigure>(new Circle(1, 1)), (one, _) => one);
        Rejects("Figure", () => new Holder<object>(new Figure(1)), (one, _) => one);
    }

    [Fact]
    public void A_source_generated_context_gets_the_same_protection()
    {
        json = StateContext.Default.Options;
        Folds(() => new Meter(), (meter, n) => meter.Add(n), meter => meter.Report());
        Folds(() => new Tags(), (tags, n) => tags.Add(n % 2 == 0 ? "JAM" : "jam"), tags => $"{tags.Names.Count} {tags.Counts["Jam"]}");
        Folds(() => (0, ""), (pair, n) => (pair.Item1 + n, $"{pair.Item2}{n}"), pair => $"{pair}");
    }

    [Fact]
    public void A_sink_rejects_a_derived_value_only_if_it_would_lose_members()
    {
        var builder = new StreamBuilder();
        builder.Stream<string, int>("in").SelectValues(n => new Holder<Figure[]>([n == 1 ? new Dot() : new Circle(n, n)])).To("out");
        using var driver = new TopologyTestDriver(builder.Build());

        driver.Write("in", "k", 1);
        Assert.Equal("""{"item":[{"id":0}]}""", driver.ReadRaw("out")[0].ValueText);
        var error = Assert.Throws<StreamProcessingException>(() => driver.Write("in", "k", 2));
        Assert.Contains("is a Circle that is declared as Figure, so Radius would be lost", error.Message);
    }

    [Fact]
    public void Private_fields_cross_a_repartition_topic_but_do_not_reach_a_sink()
    {
        var builder = new StreamBuilder();
        var meters = builder.Stream<string, int>("in").SelectValues(n => new Meter().Add(n)).Repartition();
        meters.SelectValues(meter => meter.Report()).To("reports");
        meters.To("out");
        using var driver = new TopologyTestDriver(builder.Build());

        driver.Write("in", "k", 5);

        Assert.Equal(("1 5 5 5", """{"count":1,"sum":5}"""), (driver.ReadRaw("reports")[0].ValueText, driver.ReadRaw("out")[0].ValueText));
    }

    private static T Do<T>(T value, Action change)
    {
        change();
        return value;
    }

    private void Folds<T>(Func<T> seed, Func<T, int, T> add, Func<T, string> show)
    {
        var (builder, expected) = (new StreamBuilder(), seed());
        if (json is not null)
        {
            builder.Serdes.UseJson(json);
        }

        builder.Stream<string, int>("in").GroupByKey().Aggregate(seed, (_, n, aggregate) => add(aggregate, n), "fold");
        using var driver = new TopologyTestDriver(builder.Build());
        for (var n = 1; n <= 4; n++)
        {
            expected = add(expected, n);
            driver.Write("in", "k", n);
        }

        driver.Restart();
        Assert.Equal(show(expected), show(driver.GetKeyValueStore<string, T>("fold").All().Single().Value));
    }

    private void Rejects<T>(string text, Func<T> seed, Func<T, int, T> add) =>
        Assert.Contains(text, Assert.Throws<StreamProcessingException>(() => Folds(seed, add, _ => "")).Message);

    private interface IFigure;

    internal sealed class Meter
    {
        private readonly Queue<int> recent = new();
        private long sum;
        private double min = double.PositiveInfinity;

        public int Count { get; set; }

        public long Sum => sum;

        public Meter Add(int value)
        {
            (Count, sum, min) = (Count + 1, sum + value, Math.Min(min, value));
            recent.Enqueue(value);
            return this;
        }

        public string Report() => FormattableString.Invariant($"{Count} {sum} {min} {string.Join(',', recent)}");
    }

    internal sealed class Tags
    {
        public HashSet<string> Names { get; } = new(IgnoreCase);

        public Dictionary<string, int> Counts { get; set; } = new(IgnoreCase);

        public Tags Add(string name)
        {
            Names.Add(name);
            Counts[name] = Counts.GetValueOrDefault(name) + 1;
            return this;
        }
    }

    private sealed class Scaled(int factor)
    {
        public int Factor => factor;

        public int Total => Parts.Sum();

        private List<int> Parts { get; } = [];

        public Scaled Add(int value) => Do(this, () => Parts.Add(value * factor));
    }

    private readonly struct Tally
    {
        private readonly int count;

        private Tally(int count) => this.count = count;

        public Tally Add(int value) => new(count + value);

        public override string ToString() => $"{count}";
    }

    private sealed class Cached
    {
        private readonly Lock gate = new();
        private readonly Func<int, string> format = static number => $"{number}";
        private readonly int width = 3;
        private string? label;

        public int Sum { get; set; }

        public string Label()
        {
            lock (gate)
            {
                return label ??= format(Sum).PadLeft(width);
            }
        }
    }

    private sealed class Capped : List<int>
    {
        public int Limit { get; set; }
    }

    private sealed class Chain
    {
        private Chain? next;

        public int Length => 1 + (next?.Length ?? 0);

        public Chain Prepend() => new() { next = this };
    }

    private sealed record Article(string Title)
    {
        public ICollection<int> Readers { get; init; } = new HashSet<int>();

        public Dictionary<string, int> Labels { get; init; } = new(IgnoreCase);
    }

    private sealed class Hidden<T>
    {
        private T? content;

        public T? Read() => content;

        public Hidden<T> Change(Func<T?, T> change) => Do(this, () => content = change(content));
    }

    private sealed class Sketch
    {
        private readonly BitArray bits = new(8);
        private readonly int[,] grid = new int[2, 8];

        public Sketch Set(int index) => Do(this, () => bits[index] = true);

        public Sketch Count(int index) => Do(this, () => grid[0, index]++);
    }

    private sealed class Basket
    {
        private readonly Dictionary<int, Meter> index = [];

        public List<Meter> Lines { get; set; } = [];

        public Basket Add(int id, bool isListed)
        {
            if (index.TryAdd(id, new()) && isListed)
            {
                Lines.Add(index[id]);
            }

            return Do(this, () => index[id].Add(1));
        }

        public string Report() => string.Join(' ', Lines.Concat(index.Values).Select(line => line.Sum));
    }

    private sealed record Holder<T>(T Item);

    private record Figure(int Id) : IFigure;

    private sealed record Circle(int Id, int Radius) : Figure(Id);

    private sealed record Dot() : Figure(0);

    [JsonDerivedType(typeof(Cat), "cat")]
    private abstract record Animal;

    private sealed record Cat(int Lives) : Animal;

    [JsonSerializable(typeof(Meter))]
    [JsonSerializable(typeof(Tags))]
    [JsonSerializable(typeof((int, string)))]
    private sealed partial class StateContext : JsonSerializerContext;
}
