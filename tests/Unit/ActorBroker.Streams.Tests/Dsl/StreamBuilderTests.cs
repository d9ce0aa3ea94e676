using System.Text;
using System.Text.Json;
using static ActorBroker.Streams.Tests.CaseTopologies;

namespace ActorBroker.Streams.Tests;

public sealed class StreamBuilderTests
{
    private static readonly Dictionary<string, Action<StreamBuilder, KStream<string, string>>> Mistakes = new()
    {
        ["'my topic' is not a valid name"] = (_, stream) => stream.To("my topic"),
        ["already has a store named 's'"] = (_, stream) => stream.ToTable("s").Where((_, _) => true, "s"),
        ["already has an operator named 'n'"] = (_, stream) => stream.Where((_, _) => true, "n").To("out", name: "n"),
        ["Topic 'a' is already read"] = (builder, _) => builder.Stream<string, long>("a"),
        ["unknown store 's'"] = (_, stream) => stream.ToTable().TransformValues((record, _) => record.Value, stores: ["s"]),
        ["No processor uses the store 's'"] = (builder, _) => builder.AddKeyValueStore<string, string>("s"),
        ["same StreamBuilder"] = (_, stream) => stream.Merge(new StreamBuilder().Stream<string, string>("b")),
        ["needs a versioned table"] = (_, stream) => stream.Join(stream.ToTable(), Pair, Ms(1)),
        ["cannot be suppressed"] = (_, stream) => stream.ToTable(new() { HistoryRetention = Ms(1) }).Suppress(Ms(1)),
        ["Retention does not apply"] = (_, stream) => stream.ToTable(new() { Retention = Ms(1) }),
        ["at least 15 ms"] = (_, stream) =>
            stream.GroupByKey().WindowedBy(TimeWindows.Tumbling(Ms(10), Ms(5))).Count(new() { Retention = Ms(14) }),
        ["advance"] = (_, _) => TimeWindows.Hopping(Ms(1), Ms(2)),
        ["Register serdes before"] = (builder, _) => builder.Serdes.Add(StreamSerdes.String),
        ["already built"] = (builder, stream) => stream.To($"out{builder.Build().Stores.Count}"),
    };

    public static TheoryData<string> Messages => [.. Mistakes.Keys];

    [Theory]
    [MemberData(nameof(Messages))]
    public void A_mistake_is_reported_while_building(string message)
    {
        var builder = new StreamBuilder();
        var error = Record.Exception(() =>
        {
            Mistakes[message](builder, builder.Stream<string, string>("a"));
            builder.Build();
        });
        Assert.Contains(message, error?.Message);
    }

    [Fact]
    public void Names_pin_all_internal_topics()
    {
        var builder = new StreamBuilder();
        var grouped = builder.Stream<string, string>("a").SelectKey((_, value) => value)
            .LeftJoin(builder.Stream<string, string>("b"), Pair, JoinWindows.Within(Ms(1)), "j").GroupBy((_, value) => value, "g");
        grouped.Count("n").Suppress(Ms(1), name: "slow");
        grouped.Reduce(Pair, "r");
        var topology = builder.Build();
        Assert.Equal(["j-left-repartition", "g-repartition"], topology.RepartitionTopics.Select(topic => topic.Topic.Name));
        Assert.Equal(
            ["j-left-shared-join-store", "j-outer-other-join-store", "j-this-join-store", "n", "r", "slow-store"],
            topology.Stores.Keys.Order());
        var copartitioned = Assert.Single(topology.Subtopologies.SelectMany(part => part.CopartitionGroups));
        Assert.Equal(["b", "j-left-repartition"], copartitioned.Select(topic => topic.Name));
    }

    [Fact]
    public void A_topology_renders_as_text_and_as_Mermaid()
    {
        var builder = new StreamBuilder();
        builder.Stream<string, string>("a").GroupByKey().Count("s", name: "end");
        Assert.Equal(
            """
            Topologies:
               Sub-topology: 0
                Source: KSTREAM-SOURCE-0000000000 (topics: [a])
                  --> end
                Processor: end (stores: [s])
                  --> none
                  <-- KSTREAM-SOURCE-0000000000

            """,
            builder.Build().Describe());
        Assert.Equal(
            """
            flowchart TD
              subgraph part0 ["Subtopology 0"]
                node0["KSTREAM-SOURCE-0000000000"]
                node1["end"]
                store2[("s")]
              end
              topic3(["a"]) --> node0
              node0 --> node1
              node1 -.- store2

            """,
            builder.Build().ToMermaid());
    }

    [Fact]
    public void Serdes_are_selected_by_type_and_default_to_JSON()
    {
        var serdes = new StreamBuilder().Serdes;
        Assert.Equal([0, 0, 1, 2], serdes.Get<int?>().Serialize(258));
        Assert.Throws<FormatException>(() => serdes.Get<long>().Deserialize("12"u8));
        Assert.Equal("""{"item1":1,"item2":"x"}""", Encoding.UTF8.GetString(serdes.Get<(int, string)>().Serialize((1, "x"))));
        Assert.Equal([1], serdes.Get<int[]>().Deserialize("\uFEFF[1]\r\n"u8));
        var upper = new StreamBuilder().Serdes.UseJson(new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper });
        Assert.Equal("""{"ITEM1":1}""", Encoding.UTF8.GetString(upper.Get<Tuple<int>>().Serialize(new(1))));
    }

    [Fact]
    public void A_long_table_change_survives_its_topic()
    {
        var serde = new TableChangeSerde<string>(StreamSerdes.String);
        var change = new TableChange<string>(new(new string('x', 20_000)), new("old"));
        Assert.Equal(change, serde.Deserialize(serde.Serialize(change)));
    }

    [Fact]
    public void A_value_type_record_can_become_a_tombstone() => Assert.False(new StreamRecord<int, int>(0, 0, 0).AsTombstone().HasValue);

    // The expected hash comes from the npm package murmurhash3js-revisited.
    [Fact]
    public void Murmur3_hashes_blocks_and_a_tail() =>
        Assert.Equal("4557044f76300c909a0400e1e837a15e", $"{Murmur3.Hash("Two blocks of sixteen bytes, and a tail: ÄÖ"u8):x32}");
}
