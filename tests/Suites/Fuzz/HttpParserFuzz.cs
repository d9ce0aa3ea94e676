using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Http.Access;
using ActorBroker.Http.Hosting;
using ActorBroker.Node.Gateway;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Consumers;
using ActorBroker.Rest.Formats;
using ActorBroker.Rest.Producing;
using ActorBroker.Rest.Queues;
using ActorBroker.Rest.Reading;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Fuzz;

/// <summary>Each HTTP parser must accept mutated input or report a client error, in bounded memory.</summary>
internal static partial class HttpParserFuzz
{
    private const int MaxDepth = 32;
    private const int MaxRecords = 100;
    private const int MaxAllocatedBytes = 4 << 20;

    private static readonly TopicDescription Topic = new("t", Guid.Empty, false, [new(0, 1, 0, [1], [1], [], default)], default);

    private static readonly string[] Fragments =
    [
        "null", "[null]", "{}", "[]", "\"\"", "\"", "\\", "\\ud800", "\\u0000", "\\/", ",", ":", " ", "\r\n", "\uFEFF", "%",
        "%2F", "=", "-1",
        "1e999", "2147483648", "9223372036854775807", "true", "ä😀", new('[', 100), new('9', 5000),
    ];

    private static readonly (string Name, string Seed, Action<byte[]> Parse)[] Parsers =
    [
        ("v2 json", """{"records":[{"key":1,"value":{"a b": [1, "\" x", {}]},"partition":0},{"value":null}],"key_schema":null}""", CheckV2),
        ("v2 binary", """{"records":[{"key":"Pz8\/Pw","value":"aGVsbG8gd29ybGQ="}]}""", static bytes => ParseV2(bytes, "binary")),
        ("v2 text", """{"records":[{"key":"k","value":"\u00e4\n"}]}""", static bytes => ParseV2(bytes, "text")),
        ("v2 avro", """{"key_schema_id":1,"value_schema":"\"int\"","records":[{"value":1}]}""", static bytes => ParseV2(bytes, "avro")),
        ("ndjson", "{\"a\":[1]}\r\n\n\"x\"\n2", static bytes => RawRecordParser.ParseLines(bytes, default, MaxDepth, MaxRecords)
            .ForEach(static record => Require(IsJson(record.Value!.Value)))),
        ("v3 stream", "{\"a\":[12,{\"b\":\"}\"}]}\r\n{} {\"c\":true}", static bytes => Require(Split(bytes, 3) == Split(bytes, 1 << 20))),
        ("v3 record", """
            {"partition_id":0,"timestamp":"2026-01-05T10:00:00Z","headers":[{"name":"h","value":"aGk="}],
            "key":{"type":"STRING","data":"k\n"},"value":{"type":"JSON","data":{"n": 1}}}
            """, static bytes => V3ParsedRecord.From(JsonSerializer.Deserialize(bytes, RestJson.Default.V3Record) ?? new(), Topic)),
        ("consumer settings", """{"name":"c","format":"json","auto.commit.enable":"false","fetch.min.bytes":1}""",
            static bytes => InstanceSettings.Parse(bytes, MaxDepth)),
        ("stored record", """{"a": [1, "ä"]}""", CheckStored),
        ("record headers", "Kafka-Key=k\nKafka-Partition=0\nKafka-Timestamp=2026-01-05T10:00:00.5+01:00\nKafka-Header-a=b",
            Text(static text => RawRecordParser.ParseHeaders(Topic, RequestOf(text).Headers))),
        ("event id", "0:17", Text(static text => TailEventId.Parse(text, Topic))),
        ("receipt", $"1.{Guid.Empty:N}.0.17.1",
            Text(static text => Require(QueueReceipt.Parse($"{QueueReceipt.Parse(text)}") == QueueReceipt.Parse(text)))),
        ("media type", "application/vnd.kafka.json.v2+json; q=1, */*",
            Text(static text => _ = (MediaTypes.FormatIn(text), MediaTypes.IsNdjson(text)))),
        ("authorization", "Basic YWxpY2U6c2VjcmV0", Text(static text => AuthorizationHeader.TryParse(text))),
        ("origin", "Origin=http://localhost:8080\nReferer=http://localhost:8080/a\nSec-Fetch-Site=same-origin",
            Text(static text => HostCheck.CheckOrigin(RequestOf(text), allowsLinks: false))),
        ("tunnel header", "K\u0008User:bob\u000b2001:db8::7\u0003SSL", CheckTunnelHeader),
        ("request target", "/rest//a%2Fb/%25?x=1", Text(static text => Require(ServiceRouter.PathOf(text).StartsWith('/')))),
    ];

    public static int Run(Options options)
    {
        var seed = options.Number("seed", Random.Shared.Next());
        var inputs = options.Number("frames", 1_000_000) / Parsers.Length;
        var report = new CheckReport("fuzz-http");
        foreach (var (name, valid, parse) in Parsers)
        {
            var random = new Random(seed);
            parse(Encoding.UTF8.GetBytes(valid));
            var failure = Enumerable.Range(0, inputs).Select(_ => Check(parse, Mutate(valid, random)))
                .FirstOrDefault(static f => f is not null);
            report.Add(name, failure is null, $"seed {seed}: {failure ?? $"{inputs} inputs"}");
        }

        report.Close();
        return report.ExitCode;
    }

    private static string? Check(Action<byte[]> parse, byte[] input)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            parse([.. input]);
        }
        catch (Exception error)
        {
            if (error is not (JsonException or ServiceException { Status: >= 400 and < 500 }))
            {
                return $"{error}\ninput: {Convert.ToBase64String(input)}";
            }
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        return allocated > MaxAllocatedBytes ? $"{allocated} bytes allocated for {Convert.ToBase64String(input)}" : null;
    }

    private static byte[] Mutate(string valid, Random random)
    {
        // Replacing whole tokens keeps the JSON well-formed often enough to reach the code behind the reader.
        var text = Token().Replace(valid, token => random.Next(16) == 0 ? Fragments[random.Next(Fragments.Length)] : token.Value);
        var bytes = Encoding.UTF8.GetBytes(text);
        for (var edits = random.Next(3); edits > 0; edits--)
        {
            var start = random.Next(bytes.Length + 1);
            var end = random.Next(start, bytes.Length + 1);
            bytes = random.Next(4) switch
            {
                0 => [.. bytes[..start], .. bytes[end..]],
                1 => [.. bytes[..end], .. bytes[start..]],
                2 => [.. bytes[..start], (byte)random.Next(256), .. bytes[start..]],
                _ => [.. bytes[..start], .. Encoding.UTF8.GetBytes(Fragments[random.Next(Fragments.Length)]), .. bytes[start..]],
            };
        }

        return bytes;
    }

    private static List<ProducerRecord> ParseV2(byte[] bytes, string format) =>
        new V2ProduceParser(bytes, MaxDepth).Parse(default, format, MaxRecords);

    /// <summary>Compares the values with those that JsonDocument finds.</summary>
    private static void CheckV2(byte[] bytes)
    {
        var actual = ParseV2([.. bytes], "json")
            .Select(static record => record.Value is { } value ? Encoding.UTF8.GetString(value.Span) : "null");
        Require(IsJson(JsonBytes.Normalize(bytes)));
        using var document = JsonDocument.Parse(JsonBytes.Normalize(bytes));
        var expected = document.RootElement.EnumerateObject().Where(static field => field.Name == "records")
            .SelectMany(static field => field.Value.EnumerateArray())
            .Select(static record =>
                record.TryGetProperty("value", out var value) ? StringOrSpace().Replace(value.GetRawText(), "$1") : "null");
        Require(expected.SequenceEqual(actual));
    }

    private static void CheckStored(byte[] bytes)
    {
        using var buffer = new BodyBuffer();
        using var json = buffer.CreateJsonWriter();
        new RecordJsonWriter(EmbeddedFormat.Text, EmbeddedFormat.Json, EmbeddedFormat.Binary)
            .Write(json, new ConsumeResult(new("t", 0), 0, 0, bytes, bytes, [new(Encoding.UTF8.GetString(bytes), bytes)], 0));
        json.Flush();
        Require(IsJson(buffer.Written));
    }

    private static void CheckTunnelHeader(byte[] bytes)
    {
        var caller = TunnelHeader.Decode(bytes) ?? throw new ServiceException(400, "BAD_INPUT", "The header is malformed.");
        Require(caller.IsNode == (bytes[0] == 'N') && caller == TunnelHeader.Decode(TunnelHeader.Encode(caller)));
    }

    /// <summary>Returns the objects before the first error.</summary>
    private static string Split(byte[] bytes, int chunkSize)
    {
        using var splitter = new JsonStreamSplitter(MaxDepth);
        var objects = new StringBuilder();
        try
        {
            foreach (var chunk in bytes.Chunk(chunkSize))
            {
                splitter.Append(new ReadOnlySequence<byte>(chunk));
                while (splitter.TryRead(out var json))
                {
                    Require(IsJson(json));
                    objects.AppendLine(Convert.ToHexString(json.Span));
                }
            }
        }
        catch (Exception error) when (error is JsonException or ServiceException)
        {
            // The objects so far must still match.
        }

        return objects.ToString();
    }

    private static HttpRequest RequestOf(string headers)
    {
        var request = new DefaultHttpContext().Request;
        request.Host = new HostString("localhost:8080");
        foreach (var header in headers.Split('\n').Select(static line => line.Split('=', 2)).Where(static parts => parts[0] != ""))
        {
            request.Headers.Append(header[0], header[^1]);
        }

        return request;
    }

    private static bool IsJson(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            JsonDocument.Parse(bytes).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static Action<byte[]> Text(Action<string> parse) => bytes => parse(Encoding.UTF8.GetString(bytes));

    private static void Require(bool condition)
    {
        if (!condition)
        {
            throw new InvalidDataException("The parser returned a wrong result.");
        }
    }

    [GeneratedRegex("""("[^"]*")|\w+""")]
    private static partial Regex Token();

    [GeneratedRegex("""("(?:[^"\\]|\\.)*")|\s""")]
    private static partial Regex StringOrSpace();
}
