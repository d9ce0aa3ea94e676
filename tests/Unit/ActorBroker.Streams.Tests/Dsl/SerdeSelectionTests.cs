using System.Globalization;

namespace ActorBroker.Streams.Tests;

public sealed class SerdeSelectionTests
{
    private static readonly Serde<long> Digits = StreamSerdes.Create<long>(
        (value, output) => StreamSerdes.String.Serialize($"{value}", output), bytes => long.Parse(bytes, CultureInfo.InvariantCulture));

    private readonly StreamBuilder builder = new();

    [Fact]
    public void An_aggregate_retains_its_read_only_members()
    {
        builder.Stream<string, string>("in").GroupByKey().Aggregate(() => new Basket("ann"), (_, item, basket) => basket.Add(item))
            .ToStream().SelectValues(basket => basket!.Summary).To("out");
        using var driver = new TopologyTestDriver(builder.Build());
        driver.Write("in", "k", "tea");
        driver.Write("in", "k", "jam");
        Assert.Equal("ann 2 bag,tea,jam", driver.Read<string, string>("out")[^1].Value);
    }

    [Fact]
    public void An_anonymous_type_and_a_tuple_round_trip()
    {
        Check(new { Name = "a", Pair = (1, 2.5m) });

        void Check<T>(T value) => Assert.Equal(value, builder.Serdes.Get<T>().Deserialize(builder.Serdes.Get<T>().Serialize(value)));
    }

    [Fact]
    public void A_registered_serde_applies_to_the_nullable_type()
    {
        var serde = builder.Serdes.Add(Digits).Get<long?>().ForTopic("t", isKey: false);
        Assert.Equal("42"u8.ToArray(), serde.Serialize(42));
        Assert.Equal(12345678, serde.Deserialize("12345678"u8));
        Assert.Equal([0, 0, 0, 1], builder.Serdes.Get<int?>().Serialize(1));
        Assert.Throws<InvalidOperationException>(() => builder.Serdes.Add(StreamSerdes.Int32));
    }

    [Fact]
    public void The_driver_uses_the_serdes_of_sources_and_sinks()
    {
        builder.Stream<string, long>("in", new(ValueSerde: Digits)).GroupByKey()
            .WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(1))).Reduce((sum, value) => sum + value).ToStream().To("out");
        using var driver = new TopologyTestDriver(builder.Build());
        driver.Write("in", "k", 7L, 1500);
        var result = Assert.Single(driver.Read<Windowed<string>, long>("out"));
        Assert.Equal((new Windowed<string>("k", 1000, 2000), 7L), (result.Key, result.Value));
    }

    private sealed class Basket(string owner)
    {
        public string Owner { get; } = owner;

        public List<string> Items { get; } = ["bag"];

        public int Count { get; private set; }

        public string Summary => $"{Owner} {Count} {string.Join(',', Items)}";

        public Basket Add(string item)
        {
            Items.Add(item);
            Count++;
            return this;
        }
    }
}
