using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Records;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests;

/// <summary>What the catalog knows about an output topic. The types tell which numbers are inexact.</summary>
internal sealed record SqlCaseSink(SqlType Key, SqlType Value, bool IsSession, long? WindowSizeMs);

/// <summary>One case from the file that <c>SQL_CASES</c> names, or else from cases.json. README.md describes the fields.</summary>
internal sealed class SqlCase(JsonNode json)
{
    private const double DoubleTolerance = 1e-12;

    public static IReadOnlyDictionary<string, SqlCase> All => field ??= Load();

    public string[] Statements => [.. Items(json, "statements").Select(statement => (string)statement!)];

    public bool IsRejected => json["rejected"] is not null;

    public IEnumerable<string> OutputTopics => Items(json, "output").Select(record => (string)record["topic"]!).Distinct();

    public IEnumerable<JsonNode> Queries => Items(json, "queries");

    public IEnumerable<ProducerRecord> Input =>
        from record in Items(json, "input")
        let topic = (string)record["topic"]!
        select new ProducerRecord(
            topic,
            Encode(record["key"], EncodingOf(topic, "key")),
            Encode(record["valueText"], "utf8") ?? Encode(record["value"], EncodingOf(topic, "value")),
            null,
            (long?)record["timestamp"])
        {
            Headers = [.. Items(record, "headers").Select(pair => new RecordHeader((string)pair[0]!, Encode(pair[1], "utf8")))],
        };

    public static void CheckQuery(JsonNode query, IReadOnlyList<SqlField> columns, List<JsonNode> rows, bool isOrdered)
    {
        Assert.Equal(Items(query, "columns").Select(name => (string?)name), columns.Select(column => column.Name));
        Check($"{query["sql"]}", [.. Items(query, "rows")], rows, isOrdered, (wanted, found) =>
            wanted.AsArray().Count == found.AsArray().Count
            && columns.Index().All(column => Matches(wanted[column.Index], found[column.Index], column.Item.Type)));
    }

    public void CheckOutput(string topic, IEnumerable<ConsumeResult> records, SqlCaseSink sink)
    {
        var (compare, live) = ((string?)json["compare"] ?? "records", new HashSet<string>());
        var decoded = records.Select(record => Decode(topic, record, sink));
        var actual = compare switch
        {
            "records" => decoded,
            "changes" => decoded.Where(IsChange),
            "state" => decoded.GroupBy(Identity).Select(versions => versions.Last()).Where(record => record["value"] is not null),
            _ => throw new InvalidDataException($"Unknown comparison '{compare}'."),
        };
        var expected = Items(json, "output").Where(record => (string?)record["topic"] == topic);
        Check($"Topic {topic}", [.. expected], [.. actual], compare != "state", (wanted, found) =>
            Matches(wanted["key"], found["key"], sink.Key) && Matches(wanted["value"], found["value"], sink.Value)
            && Matches(wanted["window"], found["window"], SqlType.Null)
            && (wanted["timestamp"] is null || Matches(wanted["timestamp"], found["timestamp"], SqlType.BigInt)));

        static string Identity(JsonNode record) => $"{record["key"]?.ToJsonString()}@{record["window"]}";

        bool IsChange(JsonNode record)
        {
            var existed = live.Remove(Identity(record));
            return record["value"] is null ? existed : live.Add(Identity(record));
        }
    }

    private static Dictionary<string, SqlCase> Load([CallerFilePath] string source = "")
    {
        var path = Path.GetFullPath(
            Environment.GetEnvironmentVariable("SQL_CASES") is { Length: > 0 } named ? Path.Combine("../../../..", named) : "cases.json",
            Path.GetDirectoryName(source)!);
        Assert.True(File.Exists(path), $"{path} does not exist. Set SQL_CASES to a file of cases.");
        var cases = JsonNode.Parse(File.ReadAllText(path))!.AsArray();
        Assert.True(cases.Count > 0, $"{path} has no cases.");
        return cases.ToDictionary(one => (string)one!["name"]!, one => new SqlCase(one!));
    }

    private static IEnumerable<JsonNode> Items(JsonNode parent, string name) => parent[name]?.AsArray().Cast<JsonNode>() ?? [];

    private static void Check(
        string subject, List<JsonNode> expected, List<JsonNode> actual, bool isOrdered, Func<JsonNode, JsonNode, bool> matches)
    {
        var rest = actual.ToList();
        var hasAll = expected.All(wanted =>
            rest.Take(isOrdered ? 1 : rest.Count).FirstOrDefault(found => matches(wanted, found)) is { } match && rest.Remove(match));
        Assert.True(hasAll && rest.Count == 0, $"{subject}\nExpected:{Lines(expected)}\nActual:{Lines(actual)}");

        static string Lines(List<JsonNode> items) => string.Concat(items.Select(item => $"\n  {item.ToJsonString()}"));
    }

    private static bool Matches(JsonNode? expected, JsonNode? actual, SqlType type) => (expected, actual) switch
    {
        (JsonObject wanted, JsonObject found) => wanted.Count == found.Count && wanted.All(member => found.ContainsKey(member.Key)
            && Matches(member.Value, found[member.Key], type.Fields.FirstOrDefault(one => one.Name == member.Key)?.Type ?? type.Value)),
        (JsonArray wanted, JsonArray found) =>
            wanted.Count == found.Count && wanted.Zip(found).All(pair => Matches(pair.First, pair.Second, type.Element)),
        _ when type == SqlType.Double && expected?.GetValueKind() == JsonValueKind.Number && actual?.GetValueKind() == JsonValueKind.Number
            => Math.Abs((double)expected - (double)actual) <= DoubleTolerance * Math.Abs((double)expected),

        // This compares numbers by their exact decimal values.
        _ => JsonNode.DeepEquals(expected, actual),
    };

    private static ReadOnlyMemory<byte>? Encode(JsonNode? value, string encoding) => value is null ? default(ReadOnlyMemory<byte>?)
        : encoding switch
        {
            "utf8" => Encoding.UTF8.GetBytes((string)value!),
            "json" => Encoding.UTF8.GetBytes(value.ToJsonString()),
            "int32" => Convert.FromHexString($"{(int)value:X8}"),
            "int64" => Convert.FromHexString($"{(long)value:X16}"),
            "float64" => Convert.FromHexString($"{BitConverter.DoubleToInt64Bits((double)value):X16}"),
            _ => throw new InvalidDataException($"Unknown encoding '{encoding}'."),
        };

    private static JsonNode? Decode(byte[]? bytes, string encoding) => (encoding, bytes?.Length) switch
    {
        (_, null) => null,
        ("utf8", _) => Encoding.UTF8.GetString(bytes!),
        ("json", _) => JsonNode.Parse(bytes) ?? "<the text null instead of a null key or value>",
        ("int32", 4) => BinaryPrimitives.ReadInt32BigEndian(bytes),
        ("int64", 8) => BinaryPrimitives.ReadInt64BigEndian(bytes),
        ("float64", 8) => BinaryPrimitives.ReadDoubleBigEndian(bytes),
        _ => $"<{Convert.ToHexString(bytes!)} is not {encoding}>",
    };

    private JsonNode Decode(string topic, ConsumeResult record, SqlCaseSink sink)
    {
        var (key, window) = (record.Key?.ToArray(), (JsonArray?)null);
        if (key is not null && (sink.IsSession || sink.WindowSizeMs is not null))
        {
            var start = BinaryPrimitives.ReadInt64BigEndian(key.AsSpan(^8));
            window = new(start, sink.IsSession ? BinaryPrimitives.ReadInt64BigEndian(key.AsSpan(^16)) : start + sink.WindowSizeMs);
            key = key[..^(sink.IsSession ? 16 : 8)];
        }

        return new JsonObject
        {
            ["key"] = Decode(key, EncodingOf(topic, "key")),
            ["value"] = Decode(record.Value?.ToArray(), EncodingOf(topic, "value")),
            ["timestamp"] = record.TimestampMs,
            ["window"] = window,
        };
    }

    private string EncodingOf(string topic, string part) => (string?)json["encodings"]?[topic]?[part] ?? (part == "key" ? "utf8" : "json");
}
