using System.Text;
using ActorBroker.Client;

namespace ActorBroker.Streams.Tests;

/// <summary>A result that waits in a cache or buffer keeps the headers and the input record that it came from.</summary>
public sealed class DelayedResultTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, Func<StreamBuilder, KStream<string, string>>> Operators = new()
    {
        ["table"] = static builder => builder.Table<string, string>("in", "rows").ToStream()!,
        ["reduce"] = static builder => Grouped(builder).Reduce(Last).ToStream()!,
        ["two caches"] = static builder => Grouped(builder).Reduce(Last).SelectValues(static value => value, "copy").ToStream()!,
        ["regroup"] = static builder => builder.Table<string, string>("in").GroupBy<string, string>(static (key, value) => (key, value))
            .Reduce(Last, static (all, _) => all).ToStream()!,
        ["tumbling"] = static builder => Unwindow(Grouped(builder).WindowedBy(TimeWindows.Tumbling(Second)).Reduce(Last)),
        ["sliding"] = static builder => Unwindow(Grouped(builder).WindowedBy(SlidingWindows.Of(Second)).Reduce(Last)),
        ["session"] = static builder => Unwindow(Grouped(builder).WindowedBy(SessionWindows.Of(Second)).Reduce(Last)),
        ["final window"] = static builder => Unwindow(Grouped(builder).WindowedBy(TimeWindows.Tumbling(Second)).EmitOnClose().Reduce(Last)),
        ["final session"] = static builder => Unwindow(Grouped(builder).WindowedBy(SessionWindows.Of(Second)).EmitOnClose().Reduce(Last)),
        ["suppress"] = static builder => builder.Table<string, string>("in").Suppress(Second).ToStream()!,
        ["suppressed window"] = static builder =>
            Unwindow(Grouped(builder).WindowedBy(TimeWindows.Tumbling(Second)).Reduce(Last).SuppressUntilWindowCloses()),
        ["table join"] = static builder => builder.Table<string, string>("in")
            .LeftJoin(builder.Table<string, string>("other"), static (value, _) => value, "joined").ToStream()!,
        ["unmatched"] = static builder => builder.Stream<string, string>("in")
            .LeftJoin(builder.Stream<string, string>("other"), static (value, _) => value, JoinWindows.Within(Second)),
        ["grace"] = static builder => builder.Stream<string, string>("in").LeftJoin(
            builder.Table<string, string>("other", new("versions") { HistoryRetention = Second }), static (value, _) => value, Second),
    };

    public static TheoryData<string> Names => [.. Operators.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_result_has_the_headers_of_its_input(string name)
    {
        using var driver = Run(name, static stream => stream.To("out"), deadLetters: null);

        var result = Assert.Single(driver.ReadRaw("out"), static record => record.KeyText == "first");
        Assert.Equal("first", HeaderOf(result, "source"));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_dead_letter_is_the_input_of_the_result_that_failed(string name)
    {
        using var driver = Run(name, static stream => stream.Where(static (_, value) => int.Parse(value) > 0), "dead");

        var letter = Assert.Single(driver.ReadRaw("dead"));
        Assert.Equal(("first", "0"), (letter.KeyText, HeaderOf(letter, "__streams.errors.offset")));
        Assert.Equal("first", HeaderOf(letter, "source"));
        Assert.StartsWith("bad", letter.ValueText);
    }

    [Fact]
    public void A_merged_update_has_the_headers_of_its_last_input()
    {
        var builder = new StreamBuilder();
        Grouped(builder).Count().ToStream().To("out");
        using var driver = new TopologyTestDriver(builder.Build(), TestDriverOptions.WithProductionCache());

        driver.WriteRaw(new ProducerRecord("in", "k", "a") { Headers = [new("old", null)] });
        driver.WriteRaw(new ProducerRecord("in", "k", "b") { Headers = [new("new", null)] });
        driver.Write("in", "plain", "c");
        driver.Commit();

        Assert.Equal(
            ["k=2 new", "plain=1 "],
            driver.Read<string, long>("out").Select(static r => $"{r.Key}={r.Value} {string.Concat(r.Headers.Select(static h => h.Key))}"));
    }

    [Fact]
    public void A_suppressed_result_becomes_its_own_dead_letter_after_a_restart()
    {
        var builder = new StreamBuilder();
        Operators["suppress"](builder).Where(static (_, value) => int.Parse(value) > 0);
        using var driver = new TopologyTestDriver(builder.Build(), new() { DeadLetterTopic = "dead" });

        driver.Write("in", "first", "bad", 0);
        driver.Restart();
        driver.Write("in", "second", "2", 5000);

        var letter = Assert.Single(driver.ReadRaw("dead"));
        Assert.Equal(("first", "bad", "0"), (letter.KeyText, letter.ValueText, HeaderOf(letter, "__streams.errors.offset")));
    }

    [Fact]
    public void The_cache_does_not_keep_old_fetch_responses_in_memory()
    {
        var failed = new List<ConsumeResult>();
        var builder = new StreamBuilder();
        builder.Stream<string, byte[]>("in").GroupByKey().Count().ToStream().Where(static (key, _) => int.Parse(key) > 0);
        var options = TestDriverOptions.WithProductionCache();
        options.OnError = error =>
        {
            failed.Add(error.Record!);
            return StreamErrorAction.Skip;
        };
        using var driver = new TopologyTestDriver(builder.Build(), options);

        driver.Write("in", "old", new byte[] { 1, 2 });
        var original = Assert.Single(driver.ReadRaw("in")).Value!.Value;
        for (var count = 0; count < 40; count++)
        {
            driver.Write("in", "1", new byte[1_000_000]);
        }

        driver.Commit();

        var retained = Assert.Single(failed).Value!.Value;
        Assert.Equal(original.ToArray(), retained.ToArray());
        Assert.False(retained.Span.Overlaps(original.Span));
    }

    [Fact]
    public void The_test_in_the_guide_sees_merged_counts()
    {
        var builder = new StreamBuilder();
        builder.Stream<string?, string>("lines").SelectManyValues(static line => line.Split(' '))
            .GroupBy(static (_, word) => word).Count("counts").ToStream().To("word-counts");
        using var driver = new TopologyTestDriver(builder.Build(), TestDriverOptions.WithProductionCache());

        driver.Write("lines", "key", "to be or not to be");
        driver.Commit();

        Assert.Equal([1L, 1, 2, 2], driver.Read<string, long>("word-counts").Select(static count => count.Value));
    }

    private static GroupedStream<string, string> Grouped(StreamBuilder builder) => builder.Stream<string, string>("in").GroupByKey();

    private static string Last(string aggregate, string value) => value;

    private static KStream<string, string> Unwindow(KTable<Windowed<string>, string> table) =>
        table.ToStream().SelectKey(static (window, _) => window.Key)!;

    private static string HeaderOf(ConsumeResult record, string name) =>
        Encoding.UTF8.GetString(record.Headers.Single(header => header.Key == name).Value!.Value.Span);

    /// <summary>Writes a record, and a much later record that releases the first one's result.</summary>
    private static TopologyTestDriver Run(string name, Action<KStream<string, string>> finish, string? deadLetters)
    {
        var builder = new StreamBuilder();
        finish(Operators[name](builder));
        var options = TestDriverOptions.WithProductionCache();
        options.DeadLetterTopic = deadLetters;
        var driver = new TopologyTestDriver(builder.Build(), options);
        foreach (var (key, value, timeMs) in new[] { ("first", "bad", 5000), ("second", "2", 9000) })
        {
            driver.WriteRaw(
                new ProducerRecord("in", key, value) { TimestampMs = timeMs, Headers = [new("source", Encoding.UTF8.GetBytes(key))] });
        }

        driver.Commit();
        return driver;
    }
}
