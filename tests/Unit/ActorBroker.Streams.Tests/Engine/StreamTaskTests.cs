using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams.Tests;

public sealed class StreamTaskTests
{
    private readonly StreamBuilder builder = new();

    private KStream<string, string> Input => builder.Stream<string, string>("in");

    [Fact]
    public void A_dead_letter_has_the_original_bytes_and_the_headers_of_KIP_1034()
    {
        builder.Stream<string, int[]>("in").To("out");
        using var driver = Start(new() { DeadLetterTopic = "dead" });

        Write(driver, "[1]", "{", "[2]");

        Assert.Equal(["[1]", "[2]"], Values(driver));
        var letter = Assert.Single(driver.ReadRaw("dead"));
        var headers = letter.Headers.ToDictionary(
            static header => header.Key.Replace("__streams.errors.", ""),
            static header => Encoding.UTF8.GetString(header.Value!.Value.Span));
        Assert.Equal(["exception", "message", "stacktrace", "topic", "partition", "offset"], headers.Keys);
        Assert.Equal(
            ("k", "{", "in", "0", "1"), (letter.KeyText, letter.ValueText, headers["topic"], headers["partition"], headers["offset"]));
    }

    [Fact]
    public void The_handler_sees_each_kind_of_error_once()
    {
        var errors = new List<StreamError>();
        Input.SelectValues(static size => new string('x', int.Parse(size))).To("out");
        using var driver = Start(new()
        {
            OnError = error =>
            {
                errors.Add(error);
                return StreamErrorAction.Skip;
            },
        });

        driver.Write("in", "k", "1", timestampMs: -1);
        Write(driver, "no number", "2000000", "2");

        Assert.Equal(Enum.GetValues<StreamErrorKind>(), errors.Select(static error => error.Kind));
        Assert.Equal([0L, 1, 2], errors.Select(static error => error.Record!.Offset));
        Assert.Equal(["xx"], Values(driver));
        Assert.Equal(3, driver.DroppedRecords);
    }

    [Fact]
    public void Wall_clock_punctuation_skips_missed_intervals_and_can_be_cancelled()
    {
        Input.Process(static () => new Ticker()).To("out");
        using var driver = Start(new());

        Array.ForEach([9, 1, 35, 4, 1], ms => driver.AdvanceWallClock(TimeSpan.FromMilliseconds(ms)));
        Write(driver, "cancel");
        driver.AdvanceWallClock(TimeSpan.FromSeconds(1));

        Assert.Equal(["10", "45", "50", "stream time 50"], Values(driver));
    }

    [Fact]
    public void Stream_time_survives_a_restart()
    {
        Input.Process(static () => new Ticker()).To("out");
        using var driver = Start(new());

        driver.Write("in", "k", "a", 70);
        driver.Restart();
        driver.Write("in", "k", "b", 5);

        Assert.Equal(["stream time 70", "stream time 70"], Values(driver));
    }

    [Fact]
    public void An_idle_task_closes_a_window_when_its_time_has_passed_and_only_once()
    {
        Input.GroupByKey().WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(60))).Reduce(static (list, value) => list + value)
            .SuppressUntilWindowCloses().ToStream().To("out");
        using var driver = Start(new() { IdleTimeout = TimeSpan.FromSeconds(5) });

        driver.Write("in", "k", "a", 1000);
        driver.AdvanceWallClock(TimeSpan.FromSeconds(50));
        driver.Write("in", "k", "b", 2000);
        driver.AdvanceWallClock(TimeSpan.FromSeconds(50));
        Assert.Empty(Values(driver));
        driver.AdvanceWallClock(TimeSpan.FromSeconds(10));
        driver.Restart();
        driver.Write("in", "k", "late", 3000);
        driver.AdvanceWallClock(TimeSpan.FromSeconds(100));

        Assert.Equal(["ab"], Values(driver));
    }

    [Fact]
    public void Asynchronous_calls_are_bounded_and_ordered()
    {
        var (running, overlapping) = (new ConcurrentDictionary<string, bool>(), new TaskCompletionSource());
        builder.Stream<byte[], string>("in").SelectValuesAsync(
            async (key, value, cancellation) =>
            {
                Assert.True(running.TryAdd(Convert.ToHexString(key), true));
                Assert.InRange(running.Count, 1, 3);
                if (running.Count == 3)
                {
                    overlapping.TrySetResult();
                }

                await overlapping.Task.WaitAsync(TimeSpan.FromMinutes(1), cancellation);
                await Task.Delay(1, cancellation);
                running.TryRemove(Convert.ToHexString(key), out _);
                return value;
            },
            maxConcurrency: 3).To("out");
        using var driver = Start(new() { AutoCommit = false });
        var records = "abcdeaaabbcab".Select(static (key, index) => (Key: $"{key}", Value: $"{index}")).ToList();

        records.ForEach(record => driver.Write("in", record.Key, record.Value));
        driver.Commit();

        Assert.Equal(records.Select(static record => record.Value), Values(driver));
    }

    [Fact]
    public void A_commit_drains_asynchronous_calls_on_both_sides_of_a_cache()
    {
        Input.SelectValuesAsync(static (_, value, _) => ValueTask.FromResult(int.Parse(value)))
            .GroupByKey().Reduce(static (sum, value) => sum + value).ToStream()
            .SelectValuesAsync(static (_, sum, _) => ValueTask.FromResult($"{sum}")).To("out");
        using var driver = Start(new() { AutoCommit = false, CacheBytes = 1 << 20, DeadLetterTopic = "dead" });

        Write(driver, "1", "bad", "2");
        driver.Commit();

        Assert.Equal(["3"], Values(driver));
        Assert.Equal("bad", Assert.Single(driver.ReadRaw("dead")).ValueText);
    }

    [Fact]
    public void A_task_waits_for_a_lagging_input_and_then_for_the_configured_time()
    {
        builder.Stream<string, string>(["a", "b"]).To("out");
        var (topology, nowMs) = (builder.Build(), 0L);
        var environment = new TaskEnvironment(topology, new TestDriverOptions(), new InMemoryTopics(1, () => nowMs), () => nowMs, null!);
        using var state = TaskStores.Open([], StoreEngine.InMemory, "unused", 0);
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("a", 0)] = default, [new("b", 0)] = default };
        using var task = new StreamTask(environment with { MaxInputWaitMs = 10 }, topology.Subtopologies[0], 0, state, offsets);
        task.Initialize();
        task.Inputs[0].Records.Add(new ConsumeResult(new("a", 0), 7, 0, null, null, [], -1));
        task.Inputs[0].Position = 9;

        Assert.False(task.ProcessNext());
        (nowMs, task.Inputs[1].IsCaughtUp) = (1000, true);
        Assert.False(task.ProcessNext());
        Assert.Equal(7, task.Inputs[0].NextOffset);
        nowMs += 10;
        Assert.True(task.ProcessNext());
        Assert.Equal(9, task.Inputs[0].NextOffset);
    }

    [Fact]
    public void Commit_metadata_has_the_layout_of_Kafka_Streams()
    {
        var expected = Convert.ToBase64String(
            Convert.FromHexString("02" + "0000000000000005" + "00000001" + "0000000161" + "0000000000000007"));
        var entries = new CommittedClocks();

        Assert.Equal(5, CommitMetadataCodec.Decode(expected, entries));
        Assert.Equal(-1, CommitMetadataCodec.Decode("set by a tool", entries));
        Assert.Equal(expected, CommitMetadataCodec.Encode(5, entries, out _));
    }

    private static void Write(TopologyTestDriver driver, params string[] values) =>
        Array.ForEach(values, value => driver.Write("in", "k", value));

    private static List<string> Values(TopologyTestDriver driver) => [.. driver.ReadRaw("out").Select(static record => record.ValueText!)];

    private TopologyTestDriver Start(TestDriverOptions options) => new(builder.Build(), options);

    private sealed class Ticker : StreamProcessor<string, string, string, string>
    {
        private IDisposable? schedule;

        public override void Initialize() =>
            schedule = Context.Schedule(
                TimeSpan.FromMilliseconds(10), PunctuationType.WallClock, time => Forward(new("k", $"{time}", time)));

        public override void Process(in StreamRecord<string, string> record)
        {
            schedule!.Dispose();
            Forward(record.WithValue($"stream time {Context.StreamTimeMs}"));
        }
    }
}
