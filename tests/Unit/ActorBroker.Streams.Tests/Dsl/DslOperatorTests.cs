using ActorBroker.Client;
using static ActorBroker.Streams.Tests.CaseTopologies;

namespace ActorBroker.Streams.Tests;

public sealed class DslOperatorTests : IDisposable
{
    private readonly StreamBuilder builder = new();
    private readonly TestDriverOptions options = new();
    private TopologyTestDriver? driver;

    private TopologyTestDriver Driver => driver ??= new(builder.Build(), options);

    public void Dispose() => driver?.Dispose();

    [Fact]
    public void An_outer_join_distinguishes_a_missing_number_from_zero()
    {
        builder.Table<string, long>("a").OuterJoin(builder.Table<string, int>("b"), (x, y) => $"{x}/{y}").ToStream().To("out");
        Driver.Write("a", "k", 0L);
        Driver.Write("b", "k", 0);
        Driver.Write<string, long?>("a", "k", null);
        Assert.Equal(["k=0/", "k=0/0", "k=/0"], Output());
    }

    [Fact]
    public void A_null_numeric_foreign_key_does_not_match_the_key_zero()
    {
        builder.Table<string, Order>("a").LeftJoin(builder.Table<int, double>("b"), (_, order) => order.Product, (_, price) => $"{price}")
            .ToStream().To("out");
        Driver.Write("b", 0, 1.5);
        Driver.Write("a", "x", new Order(0));
        Driver.Write("a", "y", new Order(Product: null));
        Assert.Equal(["x=1.5", "y="], Output());
    }

    [Fact]
    public void A_deleted_number_stays_a_tombstone()
    {
        var small = Stream("a").GroupByKey().Count().Where((_, count) => count < 2);
        small.ToStream().SelectValues(count => $"{10 / count}").To("out");
        small.ToNullableStream().SelectValues(count => count is null ? "gone" : "there").To("out");
        Write("a k x 0", "a k x 0", "a k x 0");
        Assert.Equal(["k=10", "k=there", "k=null", "k=gone"], Output());
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("none")]
    public void A_foreign_key_result_is_deleted_when_the_left_row_changes_before_the_response(string next)
    {
        Stream("a").SelectManyValues(text => text.Split(',')).ToTable()
            .Join(Table("b"), (_, value) => value.StartsWith("none") ? null : value, Pair).ToStream().To("out");
        Write("b p 1 0", "a k p 0", $"a k none-yet,{next} 0");
        Assert.Equal(["k=p+1", "k=null"], Output());
    }

    [Fact]
    public void A_foreign_key_join_matches_an_empty_right_value()
    {
        Table("a").Join(Table("b"), (_, value) => value, Pair).ToStream().To("out");
        Driver.Write("b", "p", "");
        Write("a k p 0");
        Assert.Equal(["k=p+"], Output());
    }

    [Fact]
    public void A_joined_row_is_deleted_when_both_sides_are_deleted_between_commits()
    {
        (options.CacheBytes, options.AutoCommit) = (1 << 20, false);
        Table("a").Join(Table("b"), Pair).ToStream().To("out");
        Write("a k x 0", "b k y 0");
        Driver.Commit();
        Write("a k null 0", "b k null 0");
        Driver.Commit();
        Assert.Equal(["k=x+y", "k=null"], Output());
    }

    [Fact]
    public void A_table_that_is_joined_with_itself_counts_each_row_once()
    {
        var table = Table("a");
        table.Join(table.SelectValues(value => value + "!"), Pair).GroupBy((_, value) => ("all", value)).Count().ToStream().To("out");
        Write("a j x 0", "a k x 0", "a k y 0", "a j null 0");
        Assert.Equal("all=1", Output<long>()[^1]);
    }

    [Fact]
    public void An_aggregate_that_changes_in_place_has_the_right_old_value()
    {
        Stream("a").GroupByKey().Aggregate(() => new List<string>(), AddInPlace).GroupBy((key, all) => ($"{all.Count}", key)).Count()
            .ToStream().To("out");
        Write("a k x 0", "a k y 0");
        Assert.Equal(["1=1", "1=0", "2=1"], Output<long>());
    }

    [Fact]
    public void Each_sliding_window_has_exactly_the_records_within_its_bounds()
    {
        Stream("a").GroupByKey().WindowedBy(SlidingWindows.Of(Ms(7), Ms(100))).EmitOnClose().Aggregate(() => new List<string>(), AddInPlace)
            .ToStream().To("out");
        var times = new Random(1).GetItems(Enumerable.Range(0, 100).ToArray(), 40);
        Write([.. times.Select(time => $"a k {time} {time}"), "a k end 9999"]);
        var expected = times.SelectMany(time => new[] { Math.Max(0, time - 7), time + 1 }).Distinct().Order()
            .Select(start => $"{start}:{string.Join(',', times.Where(time => time >= start && time <= start + 7).Order())}");
        var windows = Driver.Read<Windowed<string>, List<string>>("out", StreamSerdes.TimeWindowed(StreamSerdes.String, Ms(7)));
        Assert.Equal(
            expected.Where(window => !window.EndsWith(':')),
            windows.Select(window => $"{window.Key.StartMs}:{string.Join(',', window.Value.Select(int.Parse).Order())}"));
    }

    [Fact]
    public void A_session_at_the_edge_of_its_retention_is_emitted()
    {
        Print(Stream("a").GroupByKey().WindowedBy(SessionWindows.Of(Ms(5))).EmitOnClose().Count());
        Write("a j x 10", "a k x 15", "a k x 900");
        Assert.Equal(["j@10/10=1", "k@15/15=1"], Output<long>());
    }

    [Fact]
    public void A_cogroup_emits_a_window_once_for_all_inputs()
    {
        Print(Stream("a").GroupBy((_, value) => value).Cogroup(() => 0L, (_, _, sum) => sum + 1)
            .Cogroup(Stream("b").GroupBy((_, value) => value), (_, _, sum) => sum + 10)
            .WindowedBy(TimeWindows.Tumbling(Ms(10))).EmitOnClose().Aggregate());
        Write("a k x 1", "b k x 2", "a k x 10", "b k x 3", "b k x 11");
        Assert.Equal(["x@0/10=11"], Output<long>());
    }

    [Fact]
    public void The_windows_of_a_key_go_to_its_partition()
    {
        options.Partitions = 5;
        Stream("a").GroupByKey().WindowedBy(TimeWindows.Hopping(Ms(10), Ms(1))).Count().ToStream().To("out");
        Write("a k x 50");
        Assert.Equal([Murmur2.PartitionOf("k"u8, 5)], Driver.ReadRaw("out").Select(record => record.Partition.Partition).Distinct());
    }

    [Fact]
    public void A_join_without_a_time_difference_matches_equal_timestamps()
    {
        Stream("a").Join(Stream("b"), Pair, JoinWindows.Within(TimeSpan.Zero)).To("out");
        Write("a k x 5", "b k y 5", "b k z 6");
        Assert.Equal(["k=x+y"], Output());
    }

    [Fact]
    public void A_join_with_grace_waits_for_late_versions_but_not_with_a_null_key()
    {
        Stream("a").LeftJoin(builder.Table<string, string>("b", new() { HistoryRetention = Ms(50) }), Pair, Ms(10)).To("out");
        Write("a k x 5", "a null n 6", "b k new 7", "b k old 4", "a k y 15");
        Assert.Equal(["=n+-", "k=x+old"], Output());
    }

    [Fact]
    public void A_suppressed_table_shows_only_emitted_values_to_joins_and_aggregations()
    {
        var slow = Table("b").Suppress(Ms(10));
        Stream("a").LeftJoin(slow, Pair).To("out");
        slow.GroupBy((_, value) => ("all", value)).Count().ToStream().SelectValues(count => $"{count}").To("out");
        Write("b k 1 0", "a k x 0", "b k 2 10", "b k 3 11", "a k y 11", "b j 1 12", "b j 2 22");
        Assert.Equal(["k=x+-", "all=1", "k=y+2", "all=1", "all=2"], Output());
    }

    [Fact]
    public void A_suppressed_record_keeps_its_headers_across_a_restart()
    {
        Table("a").Suppress(Ms(10)).ToStream().To("out");
        Driver.WriteRaw(new ProducerRecord("a", "k", "x") { Headers = [new("one", new byte[] { 1 }), new("none", null)] });
        Driver.Restart();
        Write("a j y 10");
        Assert.Equal(["one=1", "none="], Assert.Single(Driver.ReadRaw("out")).Headers.Select(h => $"{h.Key}={h.Value?.Span[0]}"));
    }

    [Fact]
    public void The_seed_of_a_suppressed_aggregate_is_not_a_row()
    {
        Stream("a").GroupByKey().Count().Suppress(TimeSpan.Zero).GroupBy((_, count) => ("all", count)).Count().ToStream().To("out");
        Write("a j x 0", "a k x 0");
        Assert.Equal(["all=1", "all=2"], Output<long>());
    }

    [Fact]
    public void An_older_version_does_not_revive_a_row_that_was_deleted_at_its_own_timestamp()
    {
        builder.Table<string, string>("a", new() { HistoryRetention = Ms(50) }).LeftJoin(Table("b"), Pair).ToStream().To("out");
        Write("a k x 7", "a k null 7", "a k older 5");
        Assert.Equal(["k=x+-", "k=null"], Output());
    }

    [Fact]
    public void An_asynchronous_map_feeds_an_aggregation_in_order()
    {
        Stream("a").SelectValuesAsync((_, value, _) => ValueTask.FromResult(value + "!")).GroupByKey().Reduce(Pair).ToStream().To("out");
        Write("a k x 0", "a k y 0");
        Assert.Equal(["k=x!", "k=x!+y!"], Output());
    }

    [Fact]
    public void A_full_buffer_fails_with_the_name_of_the_limit()
    {
        Table("a").Suppress(Ms(10), new() { MaxBytes = 3 });
        Write("a j x 0");
        Assert.Contains("MaxBytes", Assert.ThrowsAny<StreamsException>(() => Write("a k x 0")).Message);
    }

    [Fact]
    public void Records_choose_their_timestamp_topic_and_partition()
    {
        options.Partitions = 3;
        builder.Stream<string, string>(["a", "b"], new() { TimestampExtractor = record => long.Parse(record.Value) })
            .To(record => record.Key, (_, _, count) => count - 1);
        Write("a out 7 0", "b out -1 0", "b other 9 0");
        Assert.Equal([(2, 7L)], Driver.ReadRaw("out").Select(record => (record.Partition.Partition, record.TimestampMs)));
        Assert.Single(Driver.ReadRaw("other"));
    }

    [Fact]
    public void A_processor_uses_window_and_session_stores_and_forwards_to_one_child()
    {
        builder.AddWindowStore<string, string>("w", Ms(10), retainDuplicates: true);
        builder.AddSessionStore<string, string>(new("s") { Retention = Ms(10) });
        var processed = Stream("a").Process(() => new Recorder(), ["w", "s"]);
        processed.To("out", name: "chosen");
        processed.To("out");
        Write("a k x 1", "a k y 1");
        Assert.Equal(["k=1/1", "k=2/1"], Output());
    }

    [Theory]
    [InlineData("tumbling")]
    [InlineData("hopping-final")]
    [InlineData("sliding")]
    [InlineData("session")]
    [InlineData("stream-self-join")]
    public void The_highest_timestamp_does_not_overflow(string name)
    {
        driver = new(Build(name));
        Write("a k x 1", $"a k y {long.MaxValue}", $"a k z {long.MaxValue}");
        var output = Output();
        Assert.NotEmpty(output);
        Assert.DoesNotContain(output, line => line.Contains('-'));
    }

    private static List<string> AddInPlace(string key, string value, List<string> all)
    {
        all.Add(value);
        return all;
    }

    private static void Print(KTable<Windowed<string>, long> table) => table.ToStream().SelectKey((window, _) => $"{window}").To("out");

    private KStream<string, string> Stream(string topic) => builder.Stream<string, string>(topic);

    private KTable<string, string> Table(string topic) => builder.Table<string, string>(topic);

    /// <summary>Writes records that are given as "topic key value timestamp".</summary>
    private void Write(params string[] records)
    {
        foreach (var fields in records.Select(record => Array.ConvertAll(record.Split(' '), text => text == "null" ? null : text)))
        {
            Driver.Write(fields[0]!, fields[1], fields[2], long.Parse(fields[3]!));
        }
    }

    private string[] Output() => Output<string>();

    private string[] Output<T>() => [.. Driver.Read<string, T>("out").Select(r => $"{r.Key}={(r.HasValue ? r.Value : "null")}")];

    private sealed record Order(int? Product);

    private sealed class Recorder : StreamProcessor<string, string, string, string>
    {
        public override void Process(in StreamRecord<string, string> record)
        {
            var (windows, sessions) = (Context.GetWindowStore<string, string>("w"), Context.GetSessionStore<string, string>("s"));
            windows.Put(record.Key, record.TimestampMs, record.Value);
            sessions.Put(new(record.Key, 0, record.TimestampMs), record.Value);
            Forward(record.WithValue($"{windows.FetchAll(0, 9).Count()}/{sessions.FetchAll(0, 9).Count()}"), "chosen");
        }
    }
}
