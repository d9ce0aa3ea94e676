using System.Text;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Server.Telemetry;

/// <summary>
/// Clients' metrics as a request of OTLP. It has the same bytes as what a client pushes, and requests in a row are one. Who the client is becomes attributes of its resource: Protobuf lets a field that is a message
/// stand twice, and readers merge the two, so nothing of the client's has to be written again.
/// </summary>
internal static class OtlpMessage
{
    // Fields of MetricsData, ResourceMetrics, Resource, KeyValue and AnyValue; all are texts or messages.
    private const int ResourceMetrics = 1;
    private const int ResourceOfMetrics = 1;
    private const int Attributes = 1;
    private const int Key = 1;
    private const int Value = 2;
    private const int StringValue = 1;

    private const int LengthDelimited = 2;

    /// <exception cref="InvalidDataException">The client's bytes are no Protobuf.</exception>
    public static byte[] Of(ClientMetricsPush push, int nodeId)
    {
        using PooledBytes resource = new(), field = new(), message = new(push.Metrics.Length + 512);
        foreach (var (name, value) in AttributesOf(push, nodeId))
        {
            Append(resource, name, value);
        }

        Append(field, ResourceOfMetrics, resource.Span);
        var metrics = new ProtobufFields(push.Metrics.Span);
        while (metrics.Next())
        {
            if (metrics.Field == ResourceMetrics)
            {
                AppendHeader(message, ResourceMetrics, metrics.Content.Length + field.Length);
                message.Append(metrics.Content);
                message.Append(field.Span);
            }
        }

        return message.Span.ToArray();
    }

    /// <summary>With the names that KIP-714 gives them.</summary>
    private static IEnumerable<(string Name, string? Value)> AttributesOf(ClientMetricsPush push, int nodeId) =>
    [
        ("client_instance_id", new TopicId(push.InstanceId).ToString()),
        ("client_id", push.ClientId),
        ("client_software_name", push.SoftwareName),
        ("client_software_version", push.SoftwareVersion),
        ("client_source_address", push.Source.Address.ToString()),
        ("client_source_port", push.Source.Port.ToString()),
        ("principal", push.Principal.ToString()),
        ("broker_id", nodeId.ToString()),
    ];

    private static void Append(PooledBytes resource, string name, string? value)
    {
        if (value is null)
        {
            return;
        }

        using PooledBytes text = new(), pair = new();
        Append(text, StringValue, Encoding.UTF8.GetBytes(value));
        Append(pair, Key, Encoding.UTF8.GetBytes(name));
        Append(pair, Value, text.Span);
        Append(resource, Attributes, pair.Span);
    }

    private static void Append(PooledBytes to, int field, ReadOnlySpan<byte> content)
    {
        AppendHeader(to, field, content.Length);
        to.Append(content);
    }

    private static void AppendHeader(PooledBytes to, int field, int length)
    {
        to.Append((byte)((field << 3) | LengthDelimited));
        var rest = (uint)length;
        while (rest >= 0x80)
        {
            to.Append((byte)(rest | 0x80));
            rest >>= 7;
        }

        to.Append((byte)rest);
    }
}
