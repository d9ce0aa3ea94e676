using System.Globalization;

namespace ActorBroker.Streams.Tests;

/// <summary>Keys that are equal in .NET form one group, although their bytes differ.</summary>
public sealed class EqualKeyTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly StreamBuilder builder = new();

    [Fact]
    public void Equal_keys_form_one_group_also_after_a_restart()
    {
        Assert.Equal([3, 1], Count(7.50m, 7.5m, 8m, 7.500m));
        Assert.Equal([2, 2], Count(0.0, double.NaN, -0.0, BitConverter.Int64BitsToDouble(0x7ff8_0000_0000_0001)));
        Assert.Equal([3], Count(Noon.ToOffset(TimeSpan.FromHours(2)), Noon, Noon.ToOffset(TimeSpan.FromHours(-5))));
        Assert.Equal([2], Count(Noon.DateTime, Noon.UtcDateTime));
        Assert.Equal([2, 1], Count(("a", 1.0m, -0.0), ("b", 1.0m, 0.0), ("a", 1.00m, 0.0)));
        Assert.Equal([2], Count<decimal?>(0.00m, 0m));
    }

    [Fact]
    public void A_key_keeps_the_bytes_with_which_earlier_releases_stored_and_partitioned_it()
    {
        Amounts().Count("counts");
        using var driver = Drive(partitions: 1, "7.50", "7.5");

        Assert.Equal(["7.50", "7.5"], driver.ReadRaw("test-amounts-repartition").Select(record => record.KeyText));
        Assert.Equal(["7.50", "7.50"], driver.ReadRaw("test-counts-changelog").Select(record => record.KeyText));
    }

    [Fact]
    public void Equal_keys_share_their_windows()
    {
        Amounts().WindowedBy(TimeWindows.Tumbling(TimeSpan.FromHours(1))).Count().ToStream().SelectKey((_, _) => "").To("out");
        using var driver = Drive(partitions: 1, "7.50", "7.5");

        Assert.Equal(2, driver.Read<string, long>("out")[^1].Value);
    }

    [Fact]
    public void Equal_keys_that_can_reach_different_partitions_are_rejected()
    {
        Amounts().Count();

        var error = Assert.Throws<StreamProcessingException>(() => Drive(partitions: 4, "7.50", "8.0", "7.50", "7.5"));
        Assert.Contains("The Decimal keys 7.50 and 7.5 are equal", error.Message);
    }

    [Fact]
    public void Normalized_keys_reach_the_same_partition()
    {
        builder.Serdes.NormalizeKeys();
        Amounts().Count().ToStream().To("out");
        using var driver = Drive(partitions: 4, "7.50", "7.5", "7.500", "7.5000");

        var last = driver.Read<decimal, long>("out")[^1];
        Assert.Equal(("7.5", 4), (last.Key.ToString(CultureInfo.InvariantCulture), last.Value));
    }

    [Fact]
    public void A_key_whose_identity_is_private_is_rejected() =>
        Assert.Contains("Opaque.id", Assert.Throws<StreamProcessingException>(() => Count(new Opaque(1), new Opaque(2))).Message);

    /// <summary>Returns the size of each group, largest first.</summary>
    private static long[] Count<T>(params T[] keys)
    {
        var builder = new StreamBuilder();
        builder.Stream<string, int>("in").GroupBy((_, index) => keys[index]).Count("counts");
        using var driver = new TopologyTestDriver(builder.Build());
        for (var index = 0; index < keys.Length; index++)
        {
            driver.Write("in", "k", index);
            driver.Restart();
        }

        return [.. driver.GetKeyValueStore<T, long>("counts").All().Select(entry => entry.Value).OrderDescending()];
    }

    private GroupedStream<decimal, string> Amounts() =>
        builder.Stream<string, string>("in").GroupBy((_, text) => decimal.Parse(text, CultureInfo.InvariantCulture), name: "amounts");

    private TopologyTestDriver Drive(int partitions, params string[] amounts)
    {
        var driver = new TopologyTestDriver(builder.Build(), new() { Partitions = partitions });
        Array.ForEach(amounts, amount => driver.Write("in", "k", amount));
        return driver;
    }

    private readonly struct Opaque(int id)
    {
        public override string ToString() => $"{id}";
    }
}
