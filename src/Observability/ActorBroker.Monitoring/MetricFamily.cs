using System.Diagnostics.Metrics;

namespace ActorBroker.Monitoring;

/// <summary>
/// One metric with all its series. What is asked for is written as it comes. What tells by itself is summed up here from the moment on at which somebody listens: for figures that seldom change. Any thread.
/// </summary>
internal sealed class MetricFamily
{
    /// <summary>Further combinations of tags share one series without tags.</summary>
    private const int MostSeries = 1_000;

    private static readonly Dictionary<MetricKind, string> TypeNames = new() { [MetricKind.Counter] = "counter", [MetricKind.Gauge] = "gauge", [MetricKind.Summary] = "summary" };

    private readonly byte[] header;

    /// <summary>Whether a value that is told takes the place of the one before.</summary>
    private readonly bool isSet;
    private readonly TextBuffer text = new();
    private readonly TextBuffer tagText = new();

    /// <summary>By their labels as they are written; null for what is asked for.</summary>
    private readonly Dictionary<string, (long Count, double Sum)>? told;
    private int instruments;

    public MetricFamily(Instrument instrument)
    {
        Kind = KindOf(instrument);
        InstrumentName = instrument.Name;
        Description = instrument.Description?.Replace('\n', ' ') ?? "";
        isSet = instrument.GetType().Name.StartsWith("Gauge", StringComparison.Ordinal);
        Name = MetricName.Of(instrument.Name, instrument.Unit, Kind);
        var about = new TextBuffer();
        about.Append($"# HELP {Name} {Description}\n# TYPE {Name} {TypeNames[Kind]}\n");
        header = about.Span.ToArray();
        told = instrument.IsObservable ? null : [];
    }

    public string InstrumentName { get; }

    /// <summary>As Prometheus has it.</summary>
    public string Name { get; }

    public string Description { get; }

    public MetricKind Kind { get; }

    /// <summary>One more instrument tells it.</summary>
    public void Enter() => Interlocked.Increment(ref instruments);

    /// <summary>One instrument has ended.</summary>
    /// <returns>Whether it was the last one.</returns>
    public bool Leave() => Interlocked.Decrement(ref instruments) == 0;

    /// <summary>Takes a value that was asked for, or one that somebody tells.</summary>
    public void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        lock (text)
        {
            if (told is null)
            {
                WriteSeries(tags);
                WriteValue(value);
                return;
            }

            tagText.Clear();
            WriteTags(tagText, tags);
            var key = System.Text.Encoding.UTF8.GetString(tagText.Span);
            if (told.Count >= MostSeries && !told.ContainsKey(key))
            {
                key = "";
            }

            var (count, sum) = told.GetValueOrDefault(key);
            told[key] = (count + 1, isSet ? value : sum + value);
        }
    }

    /// <summary>Whole numbers are written as such, however large.</summary>
    public void Take(long value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (told is not null)
        {
            Take((double)value, tags);
            return;
        }

        lock (text)
        {
            WriteSeries(tags);
            text.Append(value);
            text.Append("\n"u8);
        }
    }

    /// <summary>Writes the metric, and forgets what was asked for.</summary>
    public void WriteTo(TextBuffer all)
    {
        lock (text)
        {
            foreach (var (labels, (count, sum)) in told ?? [])
            {
                if (Kind == MetricKind.Summary)
                {
                    text.Append($"{Name}_count{labels} ");
                    text.Append(count);
                    text.Append($"\n{Name}_sum{labels} ");
                }
                else
                {
                    text.Append($"{Name}{labels} ");
                }

                WriteValue(sum);
            }

            if (text.Length > 0)
            {
                all.Append(header);
                all.Append(text.Span);
                text.Clear();
            }
        }
    }

    private static MetricKind KindOf(Instrument instrument)
    {
        var type = instrument.GetType().Name;
        return type.StartsWith("Histogram", StringComparison.Ordinal) ? MetricKind.Summary
            : type.StartsWith("Counter", StringComparison.Ordinal) || type.StartsWith("ObservableCounter", StringComparison.Ordinal) ? MetricKind.Counter
            : MetricKind.Gauge;
    }

    private static void WriteTags(TextBuffer text, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (tags.IsEmpty)
        {
            return;
        }

        var before = "{"u8;
        foreach (var (name, value) in tags)
        {
            text.Append(before);
            text.Append(MetricName.Sanitize(name));
            text.Append("=\""u8);
            switch (value)
            {
                case null:
                    break;
                case int number:
                    text.Append(number);
                    break;
                case bool yes:
                    text.Append(yes ? "true"u8 : "false"u8);
                    break;
                default:
                    text.AppendEscaped(value.ToString() ?? "");
                    break;
            }

            text.Append("\""u8);
            before = ","u8;
        }

        text.Append("}"u8);
    }

    private void WriteSeries(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        text.Append(Name);
        WriteTags(text, tags);
        text.Append(" "u8);
    }

    private void WriteValue(double value)
    {
        if (double.IsFinite(value))
        {
            text.Append(value);
        }
        else
        {
            text.Append(double.IsNaN(value) ? "NaN"u8 : value > 0 ? "+Inf"u8 : "-Inf"u8);
        }

        text.Append("\n"u8);
    }
}
