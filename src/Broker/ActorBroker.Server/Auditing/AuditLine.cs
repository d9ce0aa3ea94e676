using System.Buffers;
using System.Text.Json;
using ActorBroker.Model;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Auditing;

/// <summary>What happened, as a line of JSON: a format that others read. docs/operations/authorization.md describes it.</summary>
internal static class AuditLine
{
    /// <summary>Characters: many lines may wait for their target.</summary>
    private const int MostDetails = 2_000;

    public static byte[] Of(NodeId node, DateTimeOffset time, in AuditedClient client, AuditedChange change)
    {
        using var line = new Line(node, time, "change");
        line.Add(client);
        line.Json.WriteString("resource"u8, AclText.Short(change.Resource));
        if (change.Details is { } details)
        {
            line.Json.WriteString("details"u8, AclText.Short(details, MostDetails));
        }

        line.Json.WriteString("error"u8, change.Error.ToString());
        return line.ToArray();
    }

    /// <param name="count">How often it was refused.</param>
    public static byte[] Of(NodeId node, DateTimeOffset time, in AuditedClient client, in RefusedRight refusal, AccessExplanation explanation, long count)
    {
        using var line = new Line(node, time, "refusal");
        line.Add(client);
        line.Json.WriteString("operation"u8, refusal.Operation.ToString());
        line.Json.WriteString("resourceType"u8, refusal.Resource.Type.ToString());
        line.Json.WriteString("resource"u8, refusal.Resource.Name);
        line.Json.WriteString("reason"u8, refusal.Reason ?? explanation.Text);
        line.Json.WriteNumber("count"u8, count);
        return line.ToArray();
    }

    public static byte[] OfDropped(NodeId node, DateTimeOffset time, long count)
    {
        using var line = new Line(node, time, "dropped");
        line.Json.WriteNumber("count"u8, count);
        return line.ToArray();
    }

    private sealed class Line : IDisposable
    {
        private readonly ArrayBufferWriter<byte> buffer = new(256);

        public Line(NodeId node, DateTimeOffset time, string kind)
        {
            Json = new Utf8JsonWriter(buffer);
            Json.WriteStartObject();
            Json.WriteString("time"u8, time.UtcDateTime);
            Json.WriteNumber("node"u8, node.Value);
            Json.WriteString("event"u8, kind);
        }

        public Utf8JsonWriter Json { get; }

        public void Add(in AuditedClient client)
        {
            Json.WriteString("principal"u8, client.Principal.ToString());
            Json.WriteString("host"u8, client.Host.ToString());
            Json.WriteString("listener"u8, client.Listener);
            Json.WriteString("clientId"u8, client.ClientId is { } id ? AclText.Short(id) : null);
            Json.WriteString("api"u8, client.ApiName);
        }

        public byte[] ToArray()
        {
            Json.WriteEndObject();
            Json.Flush();
            return buffer.WrittenSpan.ToArray();
        }

        public void Dispose() => Json.Dispose();
    }
}
