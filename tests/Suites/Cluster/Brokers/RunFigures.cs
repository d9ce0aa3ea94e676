using ActorBroker.Faults.Histories;

namespace ActorBroker.Faults.Brokers;

/// <summary>What there was in all loads of a run.</summary>
internal sealed class RunFigures
{
    private readonly Dictionary<string, long> rows = [];

    public void Add(string row, long count) => rows[row] = rows.GetValueOrDefault(row) + count;

    public void Add(BrokerFault fault) => Add($"faults, {fault.Name}", 1);

    public void Add(IReadOnlyList<Anomaly> anomalies)
    {
        Add("anomalies", anomalies.Count);
        foreach (var anomaly in anomalies)
        {
            Add($"anomalies, {anomaly.Kind}", 1);
        }
    }

    /// <summary>What clients were refused, and how often.</summary>
    public void Add(IEnumerable<KeyValuePair<string, int>> refusals)
    {
        foreach (var (refusal, count) in refusals)
        {
            Add($"refused, {refusal}", count);
        }
    }

    public void Print()
    {
        foreach (var (name, count) in rows.OrderBy(static row => row.Key, StringComparer.Ordinal))
        {
            Console.WriteLine($"cluster    {count,10}  {name}");
        }
    }
}
