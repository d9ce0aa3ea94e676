using System.Diagnostics.Metrics;

namespace ActorBroker.Model.Metrics;

/// <summary>One counter for the hot path (<see cref="TallySet"/>), which is read only when somebody wants to know.</summary>
public sealed class Tally
{
    private readonly TallySet set = new(1);

    public long Total => set[0];

    public void Add(long value) => set.Add(0, value);
}

/// <summary>Declares metrics whose values are kept by us, and asked for by who collects them.</summary>
public static class MeterExtensions
{
    private static readonly string[] Quantiles = ["0.50", "0.75", "0.95", "0.98", "0.99", "0.999"];

    public static Tally CreateTally(this Meter meter, string name, string? unit = null, string? description = null)
    {
        var tally = new Tally();
        meter.CreateObservableCounter(name, () => tally.Total, unit, description);
        return tally;
    }

    /// <summary>One distribution of times: its quantiles in milliseconds, as Kafka has them, and how many times there were and how long together.</summary>
    public static Durations CreateDurations(this Meter meter, string name, string description)
    {
        var durations = new Durations();
        meter.CreateDurations(name, description, () => [new(durations)]);
        return durations;
    }

    /// <inheritdoc cref="CreateDurations(Meter, string, string)"/>
    /// <param name="all">The distributions with their tags.</param>
    public static void CreateDurations(this Meter meter, string name, string description, Func<IEnumerable<TaggedDurations>> all)
    {
        meter.CreateObservableGauge(name, () =>
            all().SelectMany(QuantilesOf), description: $"{description}: quantiles over the last few minutes");
        // Not counters, whose names get an ending: Kafka's have none.
        meter.CreateObservableUpDownCounter($"{name}.count", () =>
            all().Select(static one => new Measurement<long>(one.Durations.Count, one.Tags)),
            description: $"{description}: count since startup");
        meter.CreateObservableUpDownCounter($"{name}.sum", () =>
            all().Select(static one => new Measurement<double>(one.Durations.TotalMs, one.Tags)),
            description: $"{description}: sum since startup");
    }

    private static IEnumerable<Measurement<double>> QuantilesOf(TaggedDurations one)
    {
        var recent = one.Durations.Recent();
        return Quantiles.Select(quantile => new Measurement<double>(
            recent.QuantileMs(double.Parse(quantile, System.Globalization.CultureInfo.InvariantCulture)), (KeyValuePair<string, object?>[])[.. one.Tags, new("quantile", quantile)]));
    }
}

/// <summary>A distribution and the tags under which it is shown.</summary>
public readonly record struct TaggedDurations(Durations Durations, params KeyValuePair<string, object?>[] Tags);
