using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Monitoring;

/// <summary>Writes all metrics of a node, and of the runtime below it, in Prometheus' text format. Looks nothing up but when it is asked. Any thread.</summary>
public sealed class MetricsCollector : IDisposable
{
    /// <summary>How the names of our meters begin.</summary>
    public const string Ours = "ActorBroker.";

    /// <summary>The meter of .NET.</summary>
    private const string Runtime = "System.Runtime";

    private readonly NodeMeters? meters;

    /// <summary>By name: several instruments may tell the same.</summary>
    private readonly ConcurrentDictionary<string, MetricFamily> families = new();
    private readonly MeterListener listener = new();
    private readonly TextBuffer all = new();
    private readonly Lock gate = new();
    private long errors;

    /// <param name="meters">Of the node; those that belong to no node are taken too. Null for those of all nodes of the process.</param>
    public MetricsCollector(NodeMeters? meters)
    {
        this.meters = meters;
        listener.InstrumentPublished = OnPublished;
        listener.MeasurementsCompleted = (_, family) => OnCompleted((MetricFamily)family!);
        listener.SetMeasurementEventCallback<long>(static (_, value, tags, family) => ((MetricFamily)family!).Take(value, tags));
        listener.SetMeasurementEventCallback<int>(static (_, value, tags, family) => ((MetricFamily)family!).Take((long)value, tags));
        listener.SetMeasurementEventCallback<double>(static (_, value, tags, family) => ((MetricFamily)family!).Take(value, tags));
        listener.Start();
    }

    /// <summary>What there is, by name.</summary>
    public IReadOnlyList<(string Name, MetricKind Kind, string Description)> Metrics =>
        [.. families.Values.OrderBy(static family => family.Name, StringComparer.Ordinal).Select(static family => (family.Name, family.Kind, family.Description))];

    /// <summary>Looks everything up, and writes it.</summary>
    public byte[] Collect()
    {
        lock (gate)
        {
            try
            {
                listener.RecordObservableInstruments();
            }
            catch (AggregateException)
            {
                // A figure that cannot be looked up while its part of the node starts or ends is left out; the others are there.
                errors++;
            }

            all.Clear();
            foreach (var family in families.Values.OrderBy(static family => family.Name, StringComparer.Ordinal))
            {
                family.WriteTo(all);
            }

            all.Append("# HELP actorbroker_metrics_incomplete_total Scrapes in which at least one metric was missing\n"u8
                + "# TYPE actorbroker_metrics_incomplete_total counter\nactorbroker_metrics_incomplete_total "u8);
            all.Append(errors);
            all.Append("\n"u8);
            return all.Span.ToArray();
        }
    }

    public void Dispose() => listener.Dispose();

    private void OnPublished(Instrument instrument, MeterListener listener)
    {
        var isOurs = instrument.Meter.Name.StartsWith(Ours, StringComparison.Ordinal)
            && (meters is null || instrument.Meter.Scope is null || instrument.Meter.Scope == meters
            || (instrument.Meter.Scope is NodeMeters { Owner: { } owner } && owner == meters.Owner));
        if (isOurs || instrument.Meter.Name == Runtime)
        {
            var family = families.GetOrAdd(instrument.Name, static (_, instrument) => new MetricFamily(instrument), instrument);
            family.Enter();
            listener.EnableMeasurementEvents(instrument, family);
        }
    }

    /// <summary>An instrument has ended, with its part of the node.</summary>
    private void OnCompleted(MetricFamily family)
    {
        if (family.Leave())
        {
            families.TryRemove(new KeyValuePair<string, MetricFamily>(family.InstrumentName, family));
        }
    }
}
