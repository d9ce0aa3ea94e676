using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Records;

namespace ActorBroker.Backup.Restoring;

/// <summary>A record of a service's topic, copied out of its batch.</summary>
internal sealed record DefinitionRecord(long Timestamp, byte[]? Key, byte[]? Value, RecordHeader[] Headers)
{
    public string KeyText => Encoding.UTF8.GetString(Key ?? []);

    /// <summary>Returns the value as a JSON object; null for anything else.</summary>
    public JsonObject? Parse() => ServiceDefinitions.Parse(Value is null ? null : Encoding.UTF8.GetString(Value));
}

/// <summary>Returns why an object must not run; null if it may.</summary>
/// <param name="usesTopic">Returns whether the object uses a topic.</param>
internal delegate string? StopRule(Func<string, bool> usesTopic);

/// <summary>
/// Rewrites the definitions of connectors (docs/formats/connect-topics.md) and queries (docs/formats/sql-commands.md) so that they are
/// stopped. No prefix of the result starts a stopped or deleted object, because an earlier release runs the records as they arrive.
/// </summary>
internal static class ServiceDefinitions
{
    private const string ConnectorKey = "connector-";
    private const string TargetKey = "target-state-";

    /// <summary>Returns null for a service whose records this release cannot rewrite.</summary>
    public static (List<DefinitionRecord> Records, Dictionary<string, string> Stopped)? Stop(
        string service, IReadOnlyList<DefinitionRecord> records, StopRule rule) => service switch
    {
        "connect" => StopConnectors(records, rule),
        "sql" => StopQueries(records, rule),
        _ => null,
    };

    public static JsonObject? Parse(string? json)
    {
        try
        {
            return json is null ? null : JsonNode.Parse(json) as JsonObject;
        }
        catch (JsonException)
        {
            return null; // The service skips the record too.
        }
    }

    private static (List<DefinitionRecord>, Dictionary<string, string>) StopConnectors(
        IReadOnlyList<DefinitionRecord> records, StopRule rule)
    {
        var reasons = new Dictionary<string, string?>();
        foreach (var record in records)
        {
            if (NameAfter(ConnectorKey, record) is { } name && record.Value is null)
            {
                reasons.Remove(name);
            }
            else if (NameAfter(ConnectorKey, record) is { } defined && record.Parse()?["properties"] is JsonObject properties)
            {
                reasons[defined] = rule(topic => Uses(properties, topic));
            }
        }

        var result = new List<DefinitionRecord>();
        foreach (var record in records)
        {
            if (NameAfter(ConnectorKey, record) is { } name && record.Value is not null && !Runs(reasons, name))
            {
                result.Add(record with
                {
                    Key = Encoding.UTF8.GetBytes(TargetKey + name), Value = [.. """{"state":"PAUSED","state.v2":"STOPPED"}"""u8],
                });
            }

            // The tombstone of a deleted connector's state stays, so that compaction removes the added record.
            if (NameAfter(TargetKey, record) is not { } target || Runs(reasons, target)
                || (record.Value is null && !reasons.ContainsKey(target)))
            {
                result.Add(record);
            }
        }

        return (result, Stopped("connector", reasons));

        static string? NameAfter(string prefix, DefinitionRecord record) =>
            record.KeyText is var key && key.StartsWith(prefix, StringComparison.Ordinal) ? key[prefix.Length..] : null;
    }

    private static bool Uses(JsonObject properties, string topic)
    {
        if ($"{properties["topics"]},{properties["offsets.storage.topic"]}".Split(',', StringSplitOptions.TrimEntries).Contains(topic))
        {
            return true;
        }

        try
        {
            return properties["topics.regex"] is { } pattern
                && Regex.IsMatch(topic, $@"\A(?:{pattern})\z", RegexOptions.None, TimeSpan.FromSeconds(1));
        }
        catch (Exception error) when (error is ArgumentException or RegexMatchTimeoutException)
        {
            return true; // The pattern is in Java's syntax.
        }
    }

    private static (List<DefinitionRecord>, Dictionary<string, string>) StopQueries(IReadOnlyList<DefinitionRecord> records, StopRule rule)
    {
        var parsed = records.Select(static record => (Record: record, Entry: record.Parse()))
            .Select(static one => (one.Record, one.Entry, Command: Parse(one.Entry?["command"]?.ToString()))).ToList();
        var reasons = new Dictionary<string, string?>();
        foreach (var (_, entry, command) in parsed)
        {
            foreach (var terminated in Names(command, "terminated"))
            {
                reasons.Remove(terminated);
            }

            if (QueryOf(command) is { } id)
            {
                // The plan names its sources and its sink.
                var names = Strings(command!["query"]).Concat(Names(entry, "internalTopics")).ToHashSet();
                reasons[id] = rule(names.Contains);
            }
        }

        var result = new List<DefinitionRecord>();
        foreach (var (record, entry, command) in parsed)
        {
            if (command is null)
            {
                result.Add(record);
                continue;
            }

            string[] started = QueryOf(command) is { } id && !Runs(reasons, id) ? [id] : [];
            command["paused"] = ToArray(Names(command, "paused").Union(started));
            command["resumed"] = ToArray(Names(command, "resumed").Where(resumed => Runs(reasons, resumed)));
            entry!["command"] = command.ToJsonString();
            result.Add(record with { Value = Encoding.UTF8.GetBytes(entry.ToJsonString()) });
        }

        return (result, Stopped("query", reasons));

        static string? QueryOf(JsonObject? command) => (command?["query"] as JsonObject)?["id"]?.ToString();

        static IEnumerable<string> Names(JsonObject? parent, string name) => Strings(parent?[name]);

        static JsonArray ToArray(IEnumerable<string> names) => new([.. names.Select(static JsonNode? (name) => JsonValue.Create(name))]);
    }

    private static IEnumerable<string> Strings(JsonNode? node) => node switch
    {
        JsonObject members => members.SelectMany(static member => Strings(member.Value)),
        JsonArray items => items.SelectMany(Strings),
        _ => node is null ? [] : [node.ToString()],
    };

    private static bool Runs(Dictionary<string, string?> reasons, string name) =>
        reasons.TryGetValue(name, out var reason) && reason is null;

    private static Dictionary<string, string> Stopped(string kind, Dictionary<string, string?> reasons) =>
        reasons.Where(static one => one.Value is not null).ToDictionary(one => $"{kind} {one.Key}", static one => one.Value!);
}
