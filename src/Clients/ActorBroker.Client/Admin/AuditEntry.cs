using System.Text.Json;

namespace ActorBroker.Client;

/// <summary>A change or a denial from the audit log. docs/operations/authorization.md describes the stored lines.</summary>
/// <param name="Allowed">False for a denial, and for a change that failed.</param>
/// <param name="Reason">The details of a change, or why it was rejected.</param>
internal sealed record AuditEntry(
    long AtMs, string Principal, string Client, string Host, string Operation, string Resource, bool Allowed, string Reason)
{
    /// <returns>Null for a line that no node has written.</returns>
    public static AuditEntry? Parse(ReadOnlyMemory<byte> line)
    {
        try
        {
            using var parsed = JsonDocument.Parse(line);
            return Of(parsed.RootElement);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Returns whether each word occurs in one of the fields, ignoring case.</summary>
    public bool Contains(string[] words) => words is [] || ($"{Principal} {Client} {Host} {Operation} {Resource} {Reason}" is var text
        && Array.TrueForAll(words, word => text.Contains(word, StringComparison.OrdinalIgnoreCase)));

    private static AuditEntry? Of(JsonElement line)
    {
        var atMs = line.GetProperty("time").GetDateTimeOffset().ToUnixTimeMilliseconds();
        if (Text("event") == "dropped")
        {
            return new(atMs, "", "", "", "dropped", $"audit log of node {line.GetProperty("node").GetInt32()}", Allowed: false,
                $"{line.GetProperty("count").GetInt64()} earlier entries could not be written");
        }

        var succeeded = Text("error") is "None" or "";
        var change = new AuditEntry(
            atMs, Text("principal"), Text("clientId"), Text("host"), Text("api"), Text("resource"), succeeded,
            succeeded ? Text("details") : Text("error"));
        return change.Principal is "" ? null : Text("event") != "refusal" ? change : change with
        {
            Operation = $"{Text("api")}: {Text("operation")}",
            Resource = $"{Text("resourceType")} {Text("resource")}",
            Allowed = false,
            Reason = Text("reason"),
        };

        string Text(string name) =>
            line.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
    }
}
