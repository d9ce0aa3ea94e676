using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest.Producing;

/// <summary>The v2 produce routes, and the route for raw bodies and NDJSON.</summary>
internal sealed class ProduceRoutes(RestNode node)
{
    private const int KafkaError = 50002;
    private const int RetriableKafkaError = 50003;

    private static readonly string[] V2Types =
        Array.ConvertAll(["json", "binary", "text", "avro", "protobuf", "jsonschema"], MediaTypes.Of);

    public ServiceRoute[] Routes =>
    [
        new("POST", "/topics/{topic}", "Produces records.",
            request => ProduceV2Async(request, hasPartition: false)) { BodyTypes = V2Types },
        new("POST", "/topics/{topic}/partitions/{partition}", "Produces records to a partition.",
            request => ProduceV2Async(request, hasPartition: true)) { BodyTypes = V2Types },
        new("POST", "/topics/{topic}/records", "Produces the body as one record, or one record per line of NDJSON.", ProduceRawAsync)
        {
            AcceptsAnyBody = true,
            BodyTypes = ["application/octet-stream", "application/x-ndjson"],
        },
    ];

    private async Task ProduceV2Async(ServiceRequest request, bool hasPartition)
    {
        var name = request.Topic(AclOperation.Write);
        using var body = new BodyBuffer();
        await body.ReadBodyAsync(request).ConfigureAwait(false);
        var clients = node.ClientsOf(request);
        var topic = await clients.GetTopicAsync(name, create: true, request.Cancellation).ConfigureAwait(false);
        var defaults = new ProducerRecord { Topic = name, Partition = hasPartition ? request.Partition(topic) : null };
        var format = MediaTypes.FormatIn(request.Http.Request.ContentType) ?? "binary";
        var parser = new V2ProduceParser(body.Written, node.MaxJsonDepth);
        var records = parser.Parse(defaults, format, node.Options.MaxRecords);
        foreach (var record in records)
        {
            RestErrors.CheckPartition(topic, record.Partition ?? 0);
        }

        var schemaIds = EmbeddedFormat.Resolve(format, 415).UsesRegistry
            ? await new SchemaEncoder(node, request, name).EncodeAsync(records, parser.KeySchema, parser.ValueSchema).ConfigureAwait(false)
            : default;
        var reports = await RecordSender.SendAsync(request, clients, topic, records).ConfigureAwait(false);
        await RespondAsync(request.Http, reports, isV2: true, schemaIds).ConfigureAwait(false);
    }

    private async Task ProduceRawAsync(ServiceRequest request)
    {
        var name = request.Topic(AclOperation.Write);
        var http = request.Http.Request;
        if (http.QueryString.HasValue)
        {
            throw RestErrors.Create(400, "This route has no query parameters. Use the headers Kafka-Key and Kafka-Partition.");
        }

        using var body = new BodyBuffer();
        await body.ReadBodyAsync(request).ConfigureAwait(false);
        var clients = node.ClientsOf(request);
        var topic = await clients.GetTopicAsync(name, create: true, request.Cancellation).ConfigureAwait(false);
        var defaults = RawRecordParser.ParseHeaders(topic, http.Headers);
        var records = MediaTypes.IsNdjson(http.ContentType)
            ? RawRecordParser.ParseLines(body.Written, defaults, node.MaxJsonDepth, node.Options.MaxRecords)
            : [defaults with { Value = body.Written }];
        var reports = await RecordSender.SendAsync(request, clients, topic, records).ConfigureAwait(false);
        await RespondAsync(request.Http, reports, isV2: false).ConfigureAwait(false);
    }

    /// <summary>Writes the offsets. As in Confluent's proxy, a v2 response has status 200 even if records failed.</summary>
    private static async ValueTask RespondAsync(HttpContext http, DeliveryReport[] reports, bool isV2, (int? Key, int? Value) ids = default)
    {
        using var buffer = new BodyBuffer();
        buffer.Write("{\"offsets\":["u8);
        for (var index = 0; index < reports.Length; index++)
        {
            WriteReport(buffer, reports[index], isFirst: index == 0, isV2);
        }

        buffer.Write("]"u8);
        if (isV2)
        {
            WriteSchemaId(buffer, ",\"key_schema_id\":"u8, ids.Key);
            WriteSchemaId(buffer, ",\"value_schema_id\":"u8, ids.Value);
        }

        if (Array.Find(reports, static report => report.Error is not null).Error is { } error
            && RestErrors.From(error) is var problem && (!isV2 || problem.Status == 403))
        {
            http.Response.StatusCode = problem.Status;
            Encoding.UTF8.GetBytes($",\"error_code\":{RestErrors.CodeOf(problem)},\"message\":\"{Escape(problem.Message)}\"", buffer);
        }

        buffer.Write("}"u8);
        await buffer.SendAsync(http.Response, isV2 ? MediaTypes.V2 : MediaTypes.Json).ConfigureAwait(false);
    }

    private static void WriteSchemaId(BodyBuffer buffer, ReadOnlySpan<byte> property, int? id)
    {
        buffer.Write(property);
        buffer.Write(id is null ? "null"u8 : Encoding.UTF8.GetBytes($"{id}"));
    }

    /// <summary>Formats directly, because this runs for every record.</summary>
    private static void WriteReport(BodyBuffer buffer, DeliveryReport report, bool isFirst, bool isV2)
    {
        var comma = isFirst ? ""u8 : ","u8;
        if (report.Metadata is { } stored)
        {
            var rest = isV2 ? ",\"error_code\":null,\"error\":null}"u8 : "}"u8;
            Utf8.TryWrite(
                buffer.GetSpan(128), $"{comma}{{\"partition\":{stored.Partition.Partition},\"offset\":{stored.Offset}{rest}",
                out var length);
            buffer.Advance(length);
            return;
        }

        var problem = RestErrors.From(report.Error!);
        var code = !isV2 || problem.Status == 403 ? RestErrors.CodeOf(problem)
            : report.Error is KafkaException { IsRetriable: true } ? RetriableKafkaError : KafkaError;
        buffer.Write(comma);
        Encoding.UTF8.GetBytes(
            $"{{\"partition\":null,\"offset\":null,\"error_code\":{code},\"error\":\"{Escape(problem.Message)}\"}}", buffer);
    }

    private static JsonEncodedText Escape(string text) => JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
}
