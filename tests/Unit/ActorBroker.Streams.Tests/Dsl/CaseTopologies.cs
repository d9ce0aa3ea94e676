namespace ActorBroker.Streams.Tests;

/// <summary>The topologies that a folder of cases can refer to. They read a, b and c, and write text to out.</summary>
internal sealed class CaseTopologies
{
    private static readonly TimeWindows Tumbling = TimeWindows.Tumbling(Ms(10), Ms(5));
    private static readonly TimeWindows Hopping = TimeWindows.Hopping(Ms(10), Ms(4), Ms(5));
    private static readonly SlidingWindows Sliding = SlidingWindows.Of(Ms(10), Ms(5));
    private static readonly SessionWindows Sessions = SessionWindows.Of(Ms(5), Ms(10));
    private static readonly JoinWindows Within = JoinWindows.Within(Ms(10), Ms(5));
    private static readonly Materialized<string> LongRetention = new() { Retention = Ms(1000) };

    private readonly StreamBuilder builder = new();
    private readonly string prefix;
    private readonly long historyMs;

    private CaseTopologies(string prefix, long historyMs) => (this.prefix, this.historyMs) = (prefix, historyMs);

    public static IEnumerable<string> Names => new CaseTopologies("", 0).Definitions.Keys;

    private Dictionary<string, Action> Definitions => new()
    {
        ["filter"] = () => Out(Stream("a").Where(NotP).Where((k, _) => k != "B").SelectValues(Pair)),
        ["map"] = () => Out(Stream("a").Select((k, v) => (Letter(v), (string?)k)).SelectMany((k, v) => new[] { (k, v), (v, k) })
            .SelectManyValues<string>(v => v is null ? [] : [v, v + "!"])),
        ["split"] = () => Out(Stream("a").Split()
            .Branch((_, v) => Letter(v) == "p", branch => Out(branch.SelectValues(v => Pair("1", v))))
            .Branch((k, _) => k == "A", branch => Out(branch.SelectValues(v => Pair("2", v))))
            .Default().SelectValues(v => Pair("3", v))),
        ["merge"] = () =>
        {
            var input = Stream("a").Peek((_, _) => { });
            var (one, two) = (input.SelectValues(v => Pair("1", v)), input.SelectValues(v => Pair("2", v)));
            input.ForEach((_, _) => { });
            Out(two.Merge(one).Merge(Stream("b")));
        },
        ["repartition"] = () => Out(Rekeyed().Repartition()),
        ["table"] = () => Out(Table("a")),
        ["table-stored"] = () => Out(Table("a", "s")),
        ["table-versioned"] = () => Out(Versioned("a")),
        ["table-filter"] = () => Out(Table("a").Where(NotP).SelectValues(Pair)),
        ["table-filter-stored"] = () => Out(Table("a").Where(NotP, "s").SelectValues(Letter, "t")),
        ["table-filter-count"] = () => Out(Table("a").Where((_, v) => Letter(v) != "p").GroupBy((_, v) => ("all", v)).Count()),
        ["table-transform"] = () => Out(Table("a").TransformValues((record, _) => Pair(record.Key, record.Value), "s")),
        ["to-table"] = () => Out(Stream("a").Select((k, v) => (Letter(v)!, k)).ToTable("s")),
        ["count"] = () => Out(Grouped().Count()),
        ["reduce"] = () => Out(Stream("a").GroupBy((_, v) => Letter(v)).Reduce(Concat)),
        ["aggregate"] = () => Out(Grouped().Aggregate(Seed, (k, v, all) => Letter(v) is null ? null : Append(k, v, all))),
        ["table-count"] = () => Out(ByLetter(Table("a")).Count()),
        ["table-reduce"] = () => Out(ByLetter(Table("a")).Reduce(Concat, (all, v) => $"{all}~{v}")),
        ["table-aggregate"] = () => Out(ByLetter(Table("a")).Aggregate(Seed, Append, (_, v, all) => $"{all}~{v}")),
        ["table-count-versioned"] = () => Out(ByLetter(Versioned("a")).Count()),
        ["cogroup"] = () => Out(Cogrouped().Aggregate()),
        ["cogroup-tumbling"] = () => Out(Cogrouped().WindowedBy(Tumbling).Aggregate()),
        ["cogroup-sliding"] = () => Out(Cogrouped().WindowedBy(Sliding).Aggregate()),
        ["cogroup-session"] = () => Out(Cogrouped().WindowedBy(Sessions, Merge).Aggregate()),
        ["tumbling"] = () => Out(Grouped().WindowedBy(Tumbling).Aggregate(Seed, Append)),
        ["tumbling-no-grace"] = () => Out(Grouped().WindowedBy(TimeWindows.Tumbling(Ms(10))).Count()),
        ["tumbling-filtered"] = () => Out(Stream("a").Where(NotP).GroupByKey().WindowedBy(Tumbling).Reduce(Concat)),
        ["hopping"] = () => Out(Stream("a").GroupBy((_, v) => Letter(v)).WindowedBy(Hopping).Aggregate(Seed, Append)),
        ["sliding"] = () => Out(Grouped().WindowedBy(Sliding).Aggregate(Seed, Append)),
        ["sliding-no-grace"] = () => Out(Grouped().WindowedBy(SlidingWindows.Of(Ms(10))).Count()),
        ["session"] = () => Out(Grouped().WindowedBy(Sessions).Aggregate(Seed, Append, Merge)),
        ["session-no-grace"] = () => Out(Grouped().WindowedBy(SessionWindows.Of(Ms(8))).Reduce(Concat)),
        ["hopping-final"] = () => Out(Grouped().WindowedBy(Hopping).EmitOnClose().Aggregate(Seed, Append, LongRetention)),
        ["hopping-final-expired"] = () => Out(Grouped().WindowedBy(Hopping).EmitOnClose().Aggregate(Seed, Append)),
        ["sliding-final"] = () => Out(Grouped().WindowedBy(Sliding).EmitOnClose().Aggregate(Seed, Append, LongRetention)),
        ["session-final"] = () => Out(Grouped().WindowedBy(Sessions).EmitOnClose().Count(new() { Retention = Ms(1000) })),
        ["suppress-tumbling"] = () => Out(Grouped().WindowedBy(Tumbling).Aggregate(Seed, Append).SuppressUntilWindowCloses()),
        ["suppress-session"] = () => Out(Grouped().WindowedBy(Sessions).Count().SuppressUntilWindowCloses()),
        ["suppress-time"] = () => Out(Table("a").Suppress(Ms(10))),
        ["suppress-full"] = () => Out(Grouped().Count().Suppress(Ms(30), new() { MaxRecords = 2, EmitEarly = true })),
        ["stream-join"] = () => Out(Stream("a").Join(Stream("b"), Pair, Within)),
        ["stream-left-join"] = () => Out(Stream("a").LeftJoin(Stream("b"), Pair, Within)),
        ["stream-outer-join"] = () => Out(Stream("a").OuterJoin(Stream("b"), Pair, Within)),
        ["stream-outer-join-uneven"] = () => Out(Stream("a").OuterJoin(Stream("b"), Pair, JoinWindows.Between(Ms(3), Ms(12)))),
        ["stream-left-join-rekeyed"] = () => Out(Rekeyed().LeftJoin(Stream("b"), Pair, Within)),
        ["stream-self-join"] = () =>
        {
            var input = Stream("a");
            Out(input.Join(input, Pair, Within));
        },
        ["stream-table-join"] = () => Out(Stream("a").Join(Table("b"), Pair)),
        ["stream-table-left-join"] = () => Out(Rekeyed().LeftJoin(Table("b"), Pair)),
        ["stream-versioned-join"] = () => Out(Stream("a").LeftJoin(Versioned("b"), Pair)),
        ["stream-versioned-join-grace"] = () => Out(Stream("a").Where((k, _) => k is not null).LeftJoin(Versioned("b"), Pair, Ms(10), "j")),
        ["global-join"] = () => Out(Stream("a").Join(Global(), (_, v) => Letter(v), Pair)),
        ["global-left-join"] = () => Out(Stream("a").LeftJoin(Global(), (_, v) => Letter(v), Pair)),
        ["table-join"] = () => Out(Table("a").Join(Table("b"), Pair)),
        ["table-left-join"] = () => Out(Table("a").LeftJoin(Table("b"), Pair)),
        ["table-outer-join"] = () => Out(Table("a").OuterJoin(Table("b"), Pair, "s")),
        ["table-join-versioned"] = () => Out(Versioned("a").OuterJoin(Versioned("b"), Pair)),
        ["table-join-chain"] = () =>
            Out(Table("a").Where(NotP).Join(Table("b").SelectValues(v => v + "!"), Pair).LeftJoin(Grouped("c").Reduce(Concat), Pair)),
        ["foreign-key-join"] = () => Out(Table("a").Join(Table("b"), (_, v) => Letter(v), Pair)),
        ["foreign-key-left-join"] = () => Out(Table("a").LeftJoin(Table("b"), (_, v) => Letter(v), Pair)),
        ["punctuate"] = () => Out(WithStore().Process(() => new Snapshots(), ["s"])),
        ["range"] = () => Out(WithStore().ProcessValues(() => new Scans(), ["s"])),
    };

    public static StreamTopology Build(string name, string topicPrefix = "", long historyMs = 30)
    {
        var topologies = new CaseTopologies(topicPrefix, historyMs);
        Assert.True(topologies.Definitions.TryGetValue(name, out var define), $"There is no topology named '{name}'.");
        define();
        return topologies.builder.Build();
    }

    public static TimeSpan Ms(long milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    public static string Pair(string? left, string? right) => $"{left ?? "-"}+{right ?? "-"}";

    private static string? Letter(string? value) => value is null or ['z', ..] ? null : value[..1];

    private static bool NotP(string key, string? value) => value is not ['p', ..];

    private static string Seed() => "0";

    private static string Append(string key, string? value, string all) => $"{all}.{value ?? "-"}";

    private static string Concat(string? x, string? y) => $"{x ?? "null"}.{y ?? "null"}";

    private static string Merge(string key, string x, string y) => $"({x}|{y})";

    private static GroupedTable<string, string> ByLetter(KTable<string, string> table) =>
        table.GroupBy<string, string>((_, v) => (Letter(v), v));

    private KStream<string, string> Stream(string topic) => builder.Stream<string, string>(prefix + topic);

    private KStream<string, string> WithStore() => builder.AddKeyValueStore<string, string>("s").Stream<string, string>(prefix + "a");

    private KStream<string, string> Rekeyed() => Stream("a").SelectKey((_, v) => Letter(v)!);

    private GroupedStream<string, string> Grouped(string topic = "a") => Stream(topic).GroupByKey();

    private CogroupedStream<string, string> Cogrouped() =>
        Grouped().Cogroup(Seed, Append).Cogroup(Grouped("b"), (_, v, all) => $"{all}:{v ?? "-"}");

    private KTable<string, string> Table(string topic, Materialized<string>? store = null) =>
        builder.Table<string, string>(prefix + topic, store);

    private KTable<string, string> Versioned(string topic) => Table(topic, new($"v{topic}") { HistoryRetention = Ms(historyMs) });

    private GlobalKTable<string, string> Global() => builder.GlobalTable<string, string>(prefix + "b", "g");

    private void Out<TKey, TValue>(KStream<TKey, TValue> stream) => stream.To(prefix + "out");

    private void Out<T>(KTable<string, T> table) => Out(table.ToStream().SelectValues(v => v?.ToString()));

    private void Out<T>(KTable<Windowed<string>, T> table) => Out(table.ToStream().Select((k, v) => (k.ToString(), v?.ToString())));

    private abstract class Storing : StreamProcessor<string, string, string, string>
    {
        protected IKeyValueStore<string, string> Store => Context.GetKeyValueStore<string, string>("s");

        public override void Process(in StreamRecord<string, string> record)
        {
            if (record.HasKey)
            {
                Store.Put(record.Key, record.Value);
            }
        }
    }

    private sealed class Snapshots : Storing
    {
        public override void Initialize() => Context.Schedule(Ms(20), PunctuationType.StreamTime, time =>
        {
            foreach (var (key, value, _) in Store.All())
            {
                Forward(new(key, value, time));
            }
        });
    }

    private sealed class Scans : Storing
    {
        public override void Process(in StreamRecord<string, string> record)
        {
            base.Process(record);
            Forward(record.WithValue($"{Context.StreamTimeMs};{Text(Store.Range("AB", "C", descending: true))};{Text(Store.Prefix("A"))}"));
        }

        private static string Text(IEnumerable<StoreEntry<string, string>> scan) => string.Join(',', scan.Select(entry => entry.Value));
    }
}
