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
        return [.. maps.Where(map => Reachable(map.Context.Name).Overlaps(bypassed)).Cast<IAsyncProcessor>()];
    }

    private bool Bypasses(string source, string map)
    {
        var shared = StoresOf(Reachable(map)).Intersect(StoresOf(Reachable(source, stopAt: map))).ToHashSet();

        // A barrier on the map's own input ends all concurrency, so it applies only to stores that drop late records.
        return Reachable(source).Contains(map)
            ? subtopology.Stores.Any(store => store.Kind != StateStoreKind.KeyValue && shared.Contains(store.Name))
            : shared.Count > 0;
    }

    private HashSet<string> Reachable(string start, string? stopAt = null)
    {
        HashSet<string> names = [start];
        foreach (var node in subtopology.Nodes)
        {
            if (node.Name != stopAt && names.Contains(node.Name))
            {
                names.UnionWith(node.Children);
            }
        }

        return names;
    }

    private IEnumerable<string> StoresOf(HashSet<string> names) =>
        subtopology.Nodes.Where(node => names.Contains(node.Name)).SelectMany(static node => node.Stores);
}
