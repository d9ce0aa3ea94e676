using System.Diagnostics;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

/// <summary>PyIceberg reads the tables, and recomputes their counts, bounds and partition values.</summary>
[Trait("Category", "Server")]
public sealed class IcebergReaderTests
{
    [Theory]
    [InlineData("zstd", "bucket(id,3),truncate(name,2)")]
    [InlineData("gzip", "ok")]
    [InlineData("snappy", "")]
    public async Task NestedRowsSurviveCompaction(string codec, string partitionBy)
    {
        using var lake = new TestLake();
        await using var sink = lake.Sink(
            Evolve, "iceberg.maintenance.min-commits=3", $"iceberg.tables.write-props.write.parquet.compression-codec={codec}",
            $"iceberg.tables.default-partition-by={partitionBy}");
        var rows = Enumerable.Range(0, 120).Select(RowOf).ToList();
        foreach (var batch in rows.Chunk(15))
        {
            await sink.WriteAsync(batch.Select(static row => Event(row.ToJsonString())));
        }

        Assert.Contains(lake.Metadata()!.Snapshots.Values, static snapshot => snapshot.Summary("deleted-data-files") is not null);
        var found = (await ReadAsync(lake.Pointers[Table])).OrderBy(static row => (int)row["id"]!).ToList();
        Assert.Equal(rows.Count, found.Count);
        Assert.All(rows.Zip(found), static pair => Assert.True(JsonNode.DeepEquals(pair.First, pair.Second), $"{pair.Second}"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("ok")]
    public async Task AMirrorSurvivesCompactionAndWidening(string partitionBy)
    {
        using var lake = new TestLake();
        await using var sink = lake.Sink(
            Evolve, Upsert, "iceberg.tables.default-id-columns=id", "iceberg.maintenance.min-commits=5",
            $"iceberg.tables.default-partition-by={partitionBy}");
        var (random, model) = (new Random(3), new SortedDictionary<long, JsonNode>());
        foreach (var batch in Enumerable.Range(0, 300).Select(Next).Chunk(20))
        {
            await sink.WriteAsync(batch);
        }

        Assert.NotEmpty(LiveFiles(lake.Metadata(), content: 1));
        var found = (await ReadAsync(lake.Pointers[Table])).OrderBy(static row => (int)row["id"]!);
        Assert.Equal(model.Values, found, JsonNode.DeepEquals);

        ConnectRecord Next(int number)
        {
            var id = random.NextInt64(80);
            if (number % 9 == 8)
            {
                model.Remove(id);
                return new() { Topic = "events", Key = new(null, id) };
            }

            var row = model[id] = RowOf(number);
            row["id"] = id;
            row["grid"]?[0]![0] = number < 250 ? number : number + 0.5;
            return Event(row.ToJsonString());
        }
    }

    [Fact]
    public async Task AnotherWritersDictionariesAndRowGroupsAreRead()
    {
        using var lake = new TestLake();
        var path = $"{lake.Root}/other.parquet";
        await ReadAsync(path, "sample");
        var content = await File.ReadAllBytesAsync(path);
        var schema = IcebergType.StructOf([new(2, "renamed", new(IcebergKind.String), false), new(1, "id", new(IcebergKind.Long), true)]);
        var reader = new DataFileReader(path, content.Length, schema, (at, count) => Task.FromResult(content[(int)at..][..count]));
        for (var id = 0L; id < 100_000; id++)
        {
            Assert.Equal([id % 11 == 0 ? null : $"n{id / 40}", id], (await reader.ReadAsync())!.Values.ToArray());
        }

        Assert.Null(await reader.ReadAsync());
    }

    [Fact]
    public async Task AnExistingTableDecidesWhatAnObjectIs()
    {
        using var lake = new TestLake();
        await lake.CreateFromJsonAsync("""
            "fields": [
              {"id": 1, "name": "home town", "required": false,
               "type": {"type": "struct", "fields": [{"id": 4, "name": "1ß", "required": false, "type": "date"}]}},
              {"id": 2, "name": "floors", "required": false,
               "type": {"type": "map", "key-id": 5, "key": "int", "value-id": 6, "value": "string", "value-required": false}},
              {"id": 3, "name": "key", "required": false, "type": "uuid"}]
            """);
        await using var sink = lake.Sink();
        await sink.WriteAsync(
            Event("""{"home town":{"1ß":1,"other":2},"floors":{"-3":{"a":4}},"key":"E0000000-0000-4000-9000-000000000001"}"""),
            Event("""{"home town":{},"floors":{}}"""));
        var expected = JsonNode.Parse("""
            [{"home town":{"1ß":"1970-01-02"},"floors":[[-3,"{\"a\":4}"]],"key":"e0000000-0000-4000-9000-000000000001"},
             {"home town":{"1ß":null},"floors":[],"key":null}]
            """);
        var found = new JsonArray([.. await ReadAsync(lake.Pointers[Table])]);
        Assert.True(JsonNode.DeepEquals(expected, found), found.ToJsonString());
    }

    private static JsonNode RowOf(int id) => new JsonObject
    {
        ["id"] = id,
        ["ok"] = id % 5 == 4 ? null : id % 3 == 0,
        ["name"] = id % 7 == 6 ? null : (id % 2 == 0 ? "\uFF5E" : "\U0001F600") + new string('z', id % 30),
        ["score"] = id - 60.5,
        ["grid"] = id % 4 == 3 ? null : JsonNode.Parse($"[[{id},null],[],null]"),
        ["owner"] = id % 6 == 5 ? null : JsonNode.Parse("""{"pets":[{"kind":"cat"},{"kind":null}]}"""),
    };

    private static async Task<IEnumerable<JsonNode>> ReadAsync(string metadata, string command = "read")
    {
        var servers = Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers";
        string[] arguments = [$"{Checkout.Root}/tests/Harness/iceberg_peer.py", command, "{}", metadata];
        using var python = Process.Start(new ProcessStartInfo($"{servers}/pyiceberg/bin/python", arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var (output, errors) = (python.StandardOutput.ReadToEndAsync(), python.StandardError.ReadToEndAsync());
        await python.WaitForExitAsync();
        Assert.True(python.ExitCode == 0, await errors);
        return (await output).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!);
    }
}
