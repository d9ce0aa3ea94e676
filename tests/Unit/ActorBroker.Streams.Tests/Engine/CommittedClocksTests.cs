namespace ActorBroker.Streams.Tests;

public sealed class CommittedClocksTests
{
    private const long NowMs = 1_700_000_000_000;

    [Fact]
    public void The_compact_format_is_stable()
    {
        const string Fixture = "AgAAAAAAAAAFAAAAAP////8AAAGLz+VoANfD4IyBoKv++WKnNQ2+DQ==";
        var loaded = new CommittedClocks();

        Assert.Equal(Fixture, Encode(200, static number => number switch { 0 => -1, 1 => NowMs - 7, _ => NowMs }, out _));
        Assert.Equal(5, CommitMetadataCodec.Decode(Fixture, loaded));
        Assert.Equal([-1, NowMs - 7 - 1, NowMs - 2], Enumerable.Range(0, 3).Select(number => loaded.Load(NameOf(number), number)));
    }

    [Theory]
    [InlineData(5000, 0, true)]
    [InlineData(300, 1000, true)]
    [InlineData(5000, 1000, false)]
    public void Any_number_of_clocks_fits_and_none_moves_forward(int count, long stepMs, bool expectsExact)
    {
        var loaded = new CommittedClocks();

        var metadata = Encode(count, number => NowMs + (number * stepMs), out var isExact);
        CommitMetadataCodec.Decode(metadata, loaded);

        Assert.InRange(metadata.Length, 1, 4096);
        Assert.Equal(expectsExact, isExact);
        Assert.All(Enumerable.Range(0, count), number =>
        {
            var timeMs = NowMs + (number * stepMs);
            Assert.InRange(loaded.Load(NameOf(number), number)!.Value + number, isExact ? timeMs : NowMs, timeMs);
        });
    }

    [Fact]
    public void Many_windows_stay_closed_or_open_across_restarts()
    {
        var builder = new StreamBuilder();
        var input = builder.Stream<string, string>("in");
        for (var seconds = 1; seconds <= 100; seconds++)
        {
            input.GroupByKey().WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(seconds))).Count();
        }

        input.Where(static (key, _) => key == "old").GroupByKey().WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(1))).Count();
        using var driver = new TopologyTestDriver(builder.Build());

        driver.Write("in", "new", "v", 40_000);
        driver.Restart();
        driver.Restart();
        driver.Write("in", "old", "v", 0);

        Assert.Equal(40, driver.DroppedRecords);
    }

    private static string NameOf(int number) => $"KSTREAM-AGGREGATE-{number:D10}";

    /// <summary>Encodes clocks whose lag is their number.</summary>
    private static string Encode(int count, Func<int, long> timeOf, out bool isExact)
    {
        var clocks = new CommittedClocks();
        for (var number = 0; number < count; number++)
        {
            clocks.Load(NameOf(number), number);
            clocks.Save(NameOf(number), timeOf(number) - number);
        }

        return CommitMetadataCodec.Encode(5, clocks, out isExact);
    }
}
