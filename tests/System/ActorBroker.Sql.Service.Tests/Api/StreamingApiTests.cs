using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using static ActorBroker.Sql.Service.Tests.Api.SqlHttpClient;

namespace ActorBroker.Sql.Service.Tests.Api;

[Collection(nameof(ApiNode))]
public sealed class StreamingApiTests(ApiNode node)
{
    private const string Delimited = "application/vnd.ksqlapi.delimited.v1";

    private readonly SqlHttpClient client = node.Client;

    [Fact]
    public async Task Query_returns_an_array_with_a_header_rows_and_a_final_message()
    {
        var response = await client.CallAsync("query", new { ksql = "SELECT * FROM orders LIMIT 1;" });

        Assert.Equal("`ID` INTEGER, `ITEM` STRING", (string?)response[0]!["header"]!["schema"]);
        AssertJson("""{"row":{"columns":[1,"tea"]}}""", response[1]);
        AssertJson("""{"finalMessage":"Limit Reached"}""", response[2]);
    }

    [Fact]
    public async Task Progress_precedes_the_final_message()
    {
        var response = (await client.CallAsync("query?progress=true", new { ksql = "SELECT COUNT(*) AS n FROM orders" })).AsArray();

        AssertJson("""["N"]""", response[0]!["header"]!["columnNames"]);
        Assert.Equal(2, (int)response[^2]!["progress"]!["records"]!);
    }

    [Fact]
    public async Task An_error_after_the_header_ends_the_array()
    {
        var response = await client.CallAsync("query?progress=true", new { ksql = "SELECT EXPLODE(ARRAY[1, 2, 3, 4]) FROM orders" });

        Assert.Contains("sql.max-result-rows", (string?)response.AsArray()[^1]!["errorMessage"]!["message"]);
    }

    [Theory]
    [InlineData("SHOW STREAMS", 40001, "/ksql")]
    [InlineData("SELECT itme FROM orders", 40001, "Did you mean ITEM?")]
    [InlineData("SELECT * FROM orders; SELECT * FROM orders", 40000, "exactly one")]
    [InlineData("", 40000, "exactly one")]
    public Task A_bad_query_is_rejected(string sql, int code, string message) => client.RejectAsync(sql, code, message, "query");

    [Fact]
    public async Task Query_stream_returns_one_array_on_request()
    {
        using var response = await client.OpenAsync("query-stream", new { sql = "SELECT * FROM orders" }, accept: "application/json");

        AssertJson("""[2,"jam"]""", JsonNode.Parse(await response.ReadToEndAsync())![2]);
    }

    [Fact]
    public async Task Only_query_reports_tombstones()
    {
        await client.RunAsync("""
            CREATE TABLE stock (id STRING PRIMARY KEY, n INT) WITH (KAFKA_TOPIC='stock', VALUE_FORMAT='JSON', PARTITIONS=1);
            INSERT INTO stock VALUES ('a', 1); INSERT INTO stock VALUES ('a', 0); INSERT INTO stock VALUES ('b', 1);
            """);
        var body = new { sql = "SET 'auto.offset.reset'='earliest'; SELECT * FROM stock WHERE n > 0 EMIT CHANGES LIMIT 3" };

        AssertJson("""{"row":{"columns":["a",null],"tombstone":true}}""", (await client.LinesAsync("query", body, accept: Delimited))[2]);
        AssertJson("""["b",1]""", (await client.LinesAsync("query-stream", body))[2]);
    }

    [Fact]
    public async Task Inserts_and_a_push_query_stream_over_one_http2_connection()
    {
        await client.RunAsync("CREATE STREAM live (n INT) WITH (KAFKA_TOPIC='live', VALUE_FORMAT='JSON', PARTITIONS=1)");
        using var rows = await client.OpenAsync("query-stream", new { sql = "SELECT n FROM live EMIT CHANGES" }, version: 2);
        var header = await ReadLineAsync(rows);
        using var upload = new LiveContent();
        upload.Writer.TryWrite("{\"target\":\"live\"}\n{\"n\"");
        using var acks = await client.OpenAsync("inserts-stream", upload, version: 2);

        upload.Writer.TryWrite(":7}\n");

        AssertJson("""{"status":"ok","seq":0}""", await ReadLineAsync(acks));
        AssertJson("[7]", await ReadLineAsync(rows));
        upload.Writer.Complete();
        await client.CallAsync("close-query", new { queryId = header["queryId"] });
        Assert.Empty(await rows.ReadToEndAsync().WaitAsync(Eventually.Deadline));
    }

    [Theory]
    [InlineData("none", "", "")]
    [InlineData("pair", "{\"n\":1}\n{\"n\":2}", "ok ok")]
    [InlineData("broken", "{\"n\":1}\n{\n", "ok error")]
    public async Task Inserts_are_acknowledged_in_one_array_on_request(string topic, string rows, string statuses)
    {
        await client.RunAsync($"CREATE STREAM s_{topic} (n INT) WITH (KAFKA_TOPIC='{topic}', VALUE_FORMAT='JSON', PARTITIONS=1)");
        var body = new StringContent($"{{\"target\":\"s_{topic}\"}}\n{rows}", Encoding.UTF8, Delimited);

        using var response = await client.OpenAsync("inserts-stream", body, accept: "application/json");

        var acks = JsonNode.Parse(await response.ReadToEndAsync())!.AsArray();
        Assert.Equal(statuses, string.Join(' ', acks.Select(static ack => ack!["status"])));
    }

    [Theory]
    [InlineData("ksql.lambdas.enabled", true, 200)]
    [InlineData("ksql.query.pull.limit.clause.enabled", true, 200)]
    [InlineData("ksql.query.push.v2.enabled", false, 200)]
    [InlineData("ksql.query.push.v2.enabled", true, 400)]
    [InlineData("ksql.suppress.enabled", false, 400)]
    public async Task A_feature_switch_accepts_only_the_value_that_holds(string name, bool value, int status) =>
        await client.CallAsync("ksql", new { ksql = "SHOW TYPES;", properties = new Dictionary<string, bool> { [name] = value } }, status);

    [Theory]
    [InlineData("last", "{\"n\":2}", "ok")]
    [InlineData("mistyped", "{\"n\":\"x\"}\n{\"n\":3}\n", "error")]
    [InlineData("malformed", "{\"n\n{\"n\":3}\n", "error")]
    [InlineData("unpaired", """{"\ud800":2}""", "error")]
    [InlineData("listed", "[2]\n", "error")]
    public async Task Inserts_stop_at_the_first_bad_row(string topic, string rest, string status)
    {
        await client.RunAsync($"CREATE STREAM s_{topic} (n INT) WITH (KAFKA_TOPIC='{topic}', VALUE_FORMAT='JSON', PARTITIONS=1)");
        var body = new StringContent($"\uFEFF{{\"target\":\"s_{topic}\"}}\r\n{{\"N\":1}}\r\n\r\n{rest}", Encoding.UTF8, Delimited);

        var acks = await client.LinesAsync("inserts-stream", body);

        Assert.Equal(["0 ok", $"1 {status}"], acks.Select(static ack => $"{ack!["seq"]} {ack["status"]}"));
        Assert.Equal(status == "ok" ? 2 : 1, (await node.Kafka.RecordsAsync(topic)).Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_disconnect_ends_the_query(int version)
    {
        using (await client.OpenAsync("query", new { ksql = "SELECT item AS abandoned FROM orders EMIT CHANGES" }, version))
        {
            Assert.True(await IsRunningAsync("abandoned"));
        }

        await Eventually.Holds(async () => !await IsRunningAsync("abandoned"));
    }

    [Fact]
    public async Task A_web_socket_streams_rows_until_the_client_closes_it()
    {
        using var socket = await client.ConnectAsync("SET 'auto.offset.reset'='earliest'; SELECT item AS pushed FROM orders EMIT CHANGES");

        Assert.Equal("PUSHED", (string?)(await ReceiveAsync(socket))![0]!["name"]);
        AssertJson("""{"row":{"columns":["tea"]}}""", await ReceiveAsync(socket));
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, "", default);
        await Eventually.Holds(async () => !await IsRunningAsync("pushed"));
    }

    [Fact]
    public async Task A_web_socket_cannot_write()
    {
        using var socket = await client.ConnectAsync("INSERT INTO elsewhere SELECT * FROM orders");

        Assert.Contains("/ksql", (string?)(await ReceiveAsync(socket))!["errorMessage"]!["message"]);
        Assert.Null(await ReceiveAsync(socket));
        Assert.Equal(WebSocketCloseStatus.InvalidMessageType, socket.CloseStatus);
    }

    private async Task<bool> IsRunningAsync(string text) => $"{await client.RunAsync("SHOW QUERIES EXTENDED")}".Contains(text);

    /// <summary>A body that the test writes while it reads the response.</summary>
    private sealed class LiveContent : HttpContent
    {
        private readonly Channel<string> chunks = Channel.CreateUnbounded<string>();

        public ChannelWriter<string> Writer => chunks.Writer;

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await foreach (var chunk in chunks.Reader.ReadAllAsync())
            {
                await stream.WriteAsync(Encoding.UTF8.GetBytes(chunk));
                await stream.FlushAsync();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
