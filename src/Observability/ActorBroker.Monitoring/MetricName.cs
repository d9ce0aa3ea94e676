using System.Buffers;

namespace ActorBroker.Monitoring;

/// <summary>What a metric is to who reads it.</summary>
public enum MetricKind
{
    /// <summary>Only grows while the node runs.</summary>
    Counter,
    Gauge,

    /// <summary>How often, and how much together.</summary>
    Summary,
}

/// <summary>Names of metrics as Prometheus has them, by OpenTelemetry's rules: a collector that gets the same metrics by OTLP gives them the same names.</summary>
internal static class MetricName
{
    private static readonly SearchValues<char> Usual = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_");

    private static readonly Dictionary<string, string> Units = new()
    {
        ["By"] = "bytes",
        ["s"] = "seconds",
        ["ms"] = "milliseconds",
        ["%"] = "percent",
        ["1"] = "ratio",
    };

    /// <param name="unit">As instruments have it; what stands in braces is only for people.</param>
    public static string Of(string name, string? unit, MetricKind kind)
    {
        var text = Sanitize(name);
        if (unit is not null && Units.TryGetValue(unit, out var word) && (unit != "1" || kind == MetricKind.Gauge) && !text.EndsWith($"_{word}", StringComparison.Ordinal))
        {
            text += $"_{word}";
        }

        return kind == MetricKind.Counter && !text.EndsWith("_total", StringComparison.Ordinal) ? $"{text}_total" : text;
    }

    /// <summary>With underscores for what may not stand in a name.</summary>
    public static string Sanitize(string name) => !name.AsSpan().ContainsAnyExcept(Usual) && !char.IsAsciiDigit(name[0])
        ? name
        : string.Create(name.Length, name, static (text, name) =>
        {
            for (var i = 0; i < name.Length; i++)
            {
                text[i] = char.IsAsciiLetter(name[i]) || (char.IsAsciiDigit(name[i]) && i > 0) ? name[i] : '_';
            }
        });
}
