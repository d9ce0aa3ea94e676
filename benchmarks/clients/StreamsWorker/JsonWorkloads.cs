using ActorBroker.Streams;

namespace StreamsWorker;

/// <summary>The persistent queries of benchmarks/services/sql in C#. Like SQL, they decode only the properties that they read.</summary>
internal static class JsonWorkloads
{
    public static bool TryAdd(StreamBuilder builder, WorkloadRun run)
    {
        switch (run.Workload)
        {
            case "json-filter":
                builder.Stream<string, Order>(run.Input)
                    .Where(static (_, order) => order.Amount >= 500)
                    .SelectValues(static order => order with { City = order.City.ToUpperInvariant() })
                    .To(run.Output);
                return true;
            case "json-sum":
                builder.Stream<string, Payment>(run.Input).GroupByKey()
                    .Aggregate(static () => new Totals(0, 0), static (_, next, sum) => new(sum.N + 1, sum.Total + next.Amount), "state")
                    .ToStream().To(run.Output);
                return true;
            default:
                return false;
        }
    }

    private sealed record Order(long Id, string City, long Amount);

    private sealed record Payment(long Amount);

    private sealed record Totals(long N, long Total);
}
