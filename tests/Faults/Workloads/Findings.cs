namespace ActorBroker.FaultHarness;

/// <summary>Records the anomalies that only a workload can see.</summary>
internal static class Findings
{
    public static void Report(this History history, string anomaly) => history.Add(new(EntryKind.Reported, anomaly));

    public static void Expect(this History history, bool condition, string anomaly)
    {
        if (!condition)
        {
            history.Report(anomaly);
        }
    }

    /// <param name="anomaly">The text after the number of items.</param>
    public static void ExpectNone<T>(this History history, IEnumerable<T> items, string anomaly)
    {
        var found = items.ToList();
        history.Expect(found is [], $"{found.Count} {anomaly} ({string.Join(", ", found.Take(5))})");
    }

    /// <summary>Returns the items that occur more than once.</summary>
    public static IEnumerable<T> Repeats<T>(this IEnumerable<T> items)
        where T : notnull => items.CountBy(static item => item).Where(static item => item.Value > 1).Select(static item => item.Key);
}
