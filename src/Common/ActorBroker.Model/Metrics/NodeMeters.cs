using System.Diagnostics.Metrics;

namespace ActorBroker.Model.Metrics;

/// <summary>The meters of one node: a process may have several nodes, and each tells its own figures.</summary>
public sealed class NodeMeters : IDisposable
{
    private readonly List<Meter> meters = [];

    /// <summary>Whether somebody collects the figures, so that times are worth to be taken for each request.</summary>
    public bool AreCollected { get; init; }

    /// <summary>The part of the requests that is traced, from 0 to 1.</summary>
    public double TracedShare { get; init; }

    /// <summary>Gets the object that identifies the node. Meters with the same owner are collected together.</summary>
    internal object? Owner { get; init; }

    /// <summary>A meter that ends with the node.</summary>
    public Meter Create(string name)
    {
        var meter = new Meter(new MeterOptions(name) { Scope = this });
        lock (meters)
        {
            meters.Add(meter);
        }

        return meter;
    }

    public void Dispose()
    {
        lock (meters)
        {
            meters.ForEach(static meter => meter.Dispose());
            meters.Clear();
        }
    }
}
