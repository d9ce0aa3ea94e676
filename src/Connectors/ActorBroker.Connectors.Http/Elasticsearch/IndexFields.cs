using System.Text.Json.Nodes;

namespace ActorBroker.Connectors.Http.Elasticsearch;

/// <summary>The fields of an index whose type decides how a logical type must be written, by their dotted paths.</summary>
internal sealed class IndexFields
{
    private readonly HashSet<string> dates = [];
    private readonly HashSet<string> numbers = [];

    public bool IsEmpty => dates.Count + numbers.Count == 0;

    /// <summary>Returns whether a field reads ISO 8601 text as a date. It would read a number of days as milliseconds.</summary>
    public bool IsDate(string path) => dates.Contains(path);

    public bool IsNumber(string path) => numbers.Contains(path);

    /// <summary>Adds the fields of a mapping, or of an object field with the given path and a dot.</summary>
    public void Add(JsonNode? mapping, string prefix = "")
    {
        foreach (var (name, field) in mapping?["properties"] as JsonObject ?? [])
        {
            switch ($"{field?["type"]}")
            {
                case "date" or "date_nanos" when field!["format"] is not { } format || $"{format}".Contains("date_optional_time"):
                    dates.Add(prefix + name);
                    break;
                case "double" or "float" or "scaled_float":
                    numbers.Add(prefix + name);
                    break;
                default:
                    Add(field, $"{prefix}{name}.");
                    break;
            }
        }
    }
}
