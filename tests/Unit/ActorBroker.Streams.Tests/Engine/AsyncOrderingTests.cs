namespace ActorBroker.Streams.Tests;

public sealed class AsyncOrderingTests
{
    private readonly StreamBuilder builder = new();

    private KStream<string, string> Left => builder.Stream<string, string>("left");

    [Fact]
    public void The_other_side_of_a_join_does_not_close_the_window_of_a_record_in_flight()
    {
        Slow(Slow(Left))
            .Join(builder.Stream<string, string>("right"), static (x, y) => x + y, JoinWindows.Within(TimeSpan.FromSeconds(1))).To("out");

        Assert.Equal(["ab"], Run(("left", "a", 1), ("right", "b", 2), ("right", "c", 1_000_000)));
    }

    [Fact]
    public void A_record_in_flight_joins_the_row_of_its_time()
    {
        Slow(Left).Join(builder.Table<string, string>("right"), static (x, y) => x + y).To("out");

        Assert.Equal(["ab"], Run(("right", "b", 1), ("left", "a", 2), ("right", null, 3)));
    }

    [Fact]
    public void A_synchronous_branch_does_not_close_the_window_of_a_record_in_flight()
    {
        var input = Left;
        Slow(input.Where(static (_, value) => value == "a")).Merge(input.Where(static (_, value) => value != "a"))
            .GroupByKey().WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(1))).Reduce(static (x, y) => x + y).ToStream().To("out");

        Assert.Equal(["a", "b"], Run(("left", "a", 1), ("left", "b", 5000)));
    }

    [Fact]
    public void Stream_time_punctuation_follows_the_records_that_triggered_it()
    {
        Slow(Left).Process(static () => new TimeMarker()).To("out");

        Assert.Equal(["a", "1", "b", "c", "1000"], Run(("left", "a", 1), ("left", "b", 2), ("left", "c", 1000)));
    }

    [Fact]
    public void Calls_before_a_join_still_overlap()
    {
        var secondCall = new TaskCompletionSource();
        Left.SelectValuesAsync(async (key, value, cancellation) =>
            {
                if (key == "second")
                {
                    secondCall.SetResult();
                }

                await secondCall.Task.WaitAsync(TimeSpan.FromMinutes(1), cancellation);
                return value;
            })
            .LeftJoin(builder.Table<string, string>("right"), static (x, y) => x + y).To("out");
        using var driver = new TopologyTestDriver(builder.Build(), new() { AutoCommit = false });

        driver.Write("left", "first", "a");
        driver.Write("left", "second", "b");
        driver.Commit();

        Assert.Equal(["a", "b"], driver.ReadRaw("out").Select(static record => record.ValueText));
    }

    private static KStream<string, string> Slow(KStream<string, string> stream) =>
        stream.SelectValuesAsync(static async (_, value, cancellation) =>
        {
            await Task.Delay(200, cancellation);
            return value;
        });

    private List<string> Run(params (string Topic, string? Value, long TimeMs)[] records)
    {
        using var driver = new TopologyTestDriver(builder.Build(), new() { AutoCommit = false });
        Array.ForEach(records, record => driver.Write(record.Topic, "k", record.Value, record.TimeMs));
        driver.Commit();
        return [.. driver.ReadRaw("out").Select(static record => record.ValueText!)];
    }

    private sealed class TimeMarker : StreamProcessor<string, string, string, string>
    {
        public override void Initialize() =>
            Context.Schedule(TimeSpan.FromSeconds(1), PunctuationType.StreamTime, time => Forward(new("k", $"{time}", time)));

        public override void Process(in StreamRecord<string, string> record) => Forward(record);
    }
}
