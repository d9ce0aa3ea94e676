namespace ActorBroker.Streams;

/// <summary>
/// Finds the asynchronous calls that an input's records must not overtake. A record that did could close the window of a
/// record in flight, or replace the table row that it is about to join.
/// </summary>
internal sealed class AsyncBarriers(SubtopologyDefinition subtopology, ProcessorGraph graph)
{
    /// <summary>Returns the processors to drain before each record of a source, parents before children.</summary>
    public IAsyncProcessor[] Before(NodeDefinition source)
    {
        var maps = graph.Processors.Where(static processor => processor is IAsyncProcessor).ToList();
        var bypassed = maps.Select(static map => map.Context.Name).Where(map => Bypasses(source.Name, map)).ToList();
        return [.. maps.Where(map => subtopology.Reachable(map.Context.Name).Overlaps(bypassed)).Cast<IAsyncProcessor>()];
    }

    private bool Bypasses(string source, string map)
    {
        var shared = subtopology.StoresOf(subtopology.Reachable(map))
            .Intersect(subtopology.StoresOf(subtopology.Reachable(source, stopAt: map))).ToHashSet();

        // A barrier on the map's own input ends all concurrency, so it applies only to stores that drop late records.
        return subtopology.Reachable(source).Contains(map)
            ? subtopology.Stores.Any(store => store.Kind != StateStoreKind.KeyValue && shared.Contains(store.Name))
            : shared.Count > 0;
    }
}
