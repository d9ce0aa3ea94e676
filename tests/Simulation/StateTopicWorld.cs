using System.Collections;

namespace Simulation;

/// <summary>Runs the core of a state topic on three nodes that all read and write, with pauses, crashes and stale leaders.</summary>
internal sealed class StateTopicWorld(int seed, Action<string>? trace = null)
{
    private const int Steps = 3000;

    private readonly Random random = new(seed);

    public int Committed { get; private set; }

    public void Run()
    {
        var log = new SimStateLog(random);
        var nodes = Enumerable.Range(0, 3).Select(_ => Start(log)).ToArray();
        var resumesAt = new int[nodes.Length];
        for (var step = 0; step < Steps; step++)
        {
            var id = random.Next(nodes.Length);
            switch (random.Next(1000))
            {
                case < 6:
                    trace?.Invoke($"{step}: election at offset {log.HighWatermark}");
                    log.Elect(isUnclean: seed % 4 == 0 && random.Next(2) == 0);
                    break;
                case < 8:
                    trace?.Invoke($"{step}: node {id} restarts");
                    nodes[id].Node.Crash();
                    nodes[id] = Start(log);
                    break;
                case < 14:
                    resumesAt[id] = step + random.Next(300);
                    trace?.Invoke($"{step}: node {id} pauses until {resumesAt[id]}");
                    break;
                case < 30:
                    nodes[id].Node.IsIsolated = random.Next(5) == 0;
                    trace?.Invoke($"{step}: node {id} is {(nodes[id].Node.IsIsolated ? "isolated" : "connected")}");
                    break;
                case < 70:
                    log.Compact();
                    break;
                case < 300:
                    log.Step();
                    break;
                default:
                    _ = step >= resumesAt[id] && nodes[id].Requests.MoveNext();
                    break;
            }
        }

        Committed = log.Committed;
        SimStateLog.Require(Committed > 0, "nothing was committed");
    }

    private (SimStateNode Node, IEnumerator Requests) Start(SimStateLog log)
    {
        var node = new SimStateNode(log, random);
        return (node, Serve(node).GetEnumerator());
    }

    private IEnumerable Serve(SimStateNode node)
    {
        while (true)
        {
            foreach (var step in random.Next(4) == 0 ? node.Read() : node.Write(Decide))
            {
                yield return step;
            }
        }
    }

    /// <summary>Few values exist, so that two nodes often propose the same change.</summary>
    private List<(int Key, byte[]? Value)> Decide(SimState state) =>
        [.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => random.Next(SimState.Keys))
            .Select(key => (key, state.Values[key] is not null && random.Next(2) == 0 ? null : new[] { (byte)random.Next(2) }))];
}
