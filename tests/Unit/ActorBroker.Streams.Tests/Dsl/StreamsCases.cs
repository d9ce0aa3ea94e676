using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.Streams.Tests;

/// <summary>Runs the cases in the folder that <c>STREAMS_CASES</c> names, or else those in the Cases folder.</summary>
public sealed class StreamsCases
{
    private const string Catalog = "topologies.json";

    /// <summary>The virtual wall clock, which stands for a timestamp that the producer assigns.</summary>
    private static readonly DateTimeOffset WallClock = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static TheoryData<string, bool> Files
    {
        get
        {
            Assert.True(Directory.Exists(Folder), $"{Folder} does not exist. Set STREAMS_CASES to a folder of cases.");
            var data = new TheoryData<string, bool>();
            foreach (var path in Directory.GetFiles(Folder, "*.json").Where(path => Path.GetFileName(path) != Catalog).Order())
            {
                data.Add(Path.GetFileName(path), false);
                data.Add(Path.GetFileName(path), true);
            }

            Assert.True(data.Count > 0, $"{Folder} has no cases.");
            return data;
        }
    }

    /// <summary>Gets the folder. A relative path starts at the root of the repository.</summary>
    private static string Folder => Environment.GetEnvironmentVariable("STREAMS_CASES") is { Length: > 0 } named
        ? Path.GetFullPath(Path.Combine(SourceFolder(), "../../../..", named))
        : Path.Combine(SourceFolder(), "Cases");

    [Theory]
    [MemberData(nameof(Files))]
    public void A_topology_gives_the_expected_records(string file, bool rocksDb)
    {
        var content = Load(file);
        var name = (string)content["topology"]!;
        if (File.Exists(Path.Combine(Folder, Catalog)) && Load(Catalog)[name] is { } described)
        {
            CheckTopology(CaseTopologies.Build(name), described);
        }

        Assert.NotEmpty(content["cases"]!.AsArray());
        Assert.All(content["cases"]!.AsArray().Select(item => item!.GetElementIndex()), i => Check(name, content["cases"]![i]!, rocksDb));
    }

    private static void Check(string name, JsonNode expected, bool rocksDb)
    {
        var (output, topics, dropped) = Run(name, expected, rocksDb);
        var recorded = Rows(expected["output"]!)
            .Select(row => Line(row[0], row[2] is { } window ? $"{row[1]}@{window[0]}/{window[1]}" : row[1], row[3], row[4])).ToList();
        if (name == "hopping-final-expired")
        {
            // Java loses windows here. Expect its results, and also all that a long retention would have preserved.
            Same("output", recorded, output.Where(recorded.Contains));
            recorded = Run("hopping-final", expected, rocksDb).Output;
        }

        Same("output", recorded, output);
        if (expected["internal"] is JsonObject internals)
        {
            Assert.Empty(topics.Where(topic => topic.Value.Count > 0 && !internals.ContainsKey(topic.Key)).Select(topic => topic.Key));
            foreach (var (topic, rows) in internals)
            {
                var lines = Rows(rows!).Select(row => Line(row[0], row[1], row[2], row[3])
                    + string.Concat(row.ElementAtOrDefault(4)?.AsObject().Select(header => $" {header.Key}={header.Value}") ?? []));

                // A suppression logs each changed key once for each commit, and Java does so in hash order.
                var isUnordered = topic.Contains("SUPPRESS", StringComparison.Ordinal);
                Same(topic, isUnordered ? lines.Order() : lines, isUnordered ? topics[topic].Order() : topics[topic]);
            }
        }

        if (expected["dropped"] is not null)
        {
            Same("dropped", [$"{expected["dropped"]}"], [$"{dropped}"]);
        }
    }

    private static (List<string> Output, Dictionary<string, List<string>> Topics, long Dropped) Run(
        string name, JsonNode given, bool rocksDb)
    {
        var id = $"{name}-{given["seed"]}";
        var topology = CaseTopologies.Build(name, $"{id}.");
        var stores = rocksDb ? new RocksDbStoreEngine() : StoreEngine.InMemory;
        using var driver = new TopologyTestDriver(topology, new() { ApplicationId = id, StartTime = WallClock, Stores = stores });
        var output = new List<string>();
        var topics = InternalTopics(topology).ToDictionary(topic => topic.Name, _ => new List<string>());
        foreach (var (step, row) in Rows(given["input"]!).Index())
        {
            driver.Write($"{id}.{row[0]}", (string?)row[1], (string?)row[2], (long)row[3]!);
            output.AddRange(
                driver.Read<string, string>($"{id}.out").Select(record => Line(step, record.Key, record.Value, record.TimestampMs)));
            foreach (var (topic, lines) in topics)
            {
                // Java does not repeat a latest version, and so loses it to compaction. VersionedCompactionTests covers the repeats.
                var records = driver.ReadRaw($"{id}-{topic}").Where(record => record.Headers is not [{ Key: "latest" }]);
                lines.AddRange(records.Select(record => RawLine(step, record)));
            }
        }

        return (output, topics.ToDictionary(topic => topic.Key.Replace($"{id}.", ""), topic => topic.Value), driver.DroppedRecords);
    }

    private static void CheckTopology(StreamTopology topology, JsonNode expected)
    {
        Same(
            "topic settings",
            expected["topics"]!.AsObject().SelectMany(topic => topic.Value!.AsObject(), (topic, pair) => $"{topic.Key} {pair}").Order(),
            InternalTopics(topology).SelectMany(topic => topic.Config, (topic, pair) => $"{topic.Name} {pair}").Order());
        Same(
            "description",
            expected["description"]!.AsArray().Select(line => SortWords((string)line!)),
            topology.Describe().TrimEnd().Split('\n').Select(SortWords));

        // Java lists a node's stores and neighbours in hash order.
        static string SortWords(string line) => string.Join(' ', line.Split(' ', ',', '[', ']').Order()).Trim();
    }

    private static IEnumerable<(string Name, SortedDictionary<string, string> Config)> InternalTopics(StreamTopology topology) =>
        topology.Stores.Values.Where(store => store.Logging).Select(store => (store.Changelog.Name, store.ChangelogConfig()))
            .Concat(topology.RepartitionTopics.Select(topic => (topic.Topic.Name, RepartitionTopicDefinition.Config())));

    private static void Same(string what, IEnumerable<string> expected, IEnumerable<string> actual)
    {
        foreach (var (index, (wanted, found)) in expected.Append("the end").Zip(actual.Append("the end")).Index())
        {
            Assert.True(wanted == found, $"{what}, entry {index}: expected {wanted} but found {found}");
        }
    }

    private static string RawLine(int step, ConsumeResult record) =>
        Line(step, Hex(record.Key), Hex(record.Value), record.TimestampMs == WallClock.ToUnixTimeMilliseconds() ? null : record.TimestampMs)
        + string.Concat(record.Headers.Select(header => $" {header.Key}={Hex(header.Value)}"));

    private static string Line(params object?[] fields) => string.Join(' ', fields.Select(part => part is null ? "null" : $"'{part}'"));

    private static string? Hex(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? Convert.ToHexStringLower(present.Span) : null;

    private static IEnumerable<JsonArray> Rows(JsonNode rows) => rows.AsArray().Cast<JsonArray>();

    private static JsonNode Load(string file) => JsonNode.Parse(File.ReadAllText(Path.Combine(Folder, file)))!;

    private static string SourceFolder([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;
}
