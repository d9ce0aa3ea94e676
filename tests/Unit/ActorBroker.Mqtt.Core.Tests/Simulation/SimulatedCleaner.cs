using System.Text;
using System.Text.Json;
using ActorBroker.Mqtt.Retained;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>Deletes or compacts records as soon as any node's hold allows it.</summary>
internal static class SimulatedCleaner
{
    public static void Clean(SimulatedCluster cluster, bool compacts)
    {
        var state = cluster.StateTopics[cluster.Options.SessionTopic].Values.Values;
        var marks = cluster.StateTopics[cluster.Options.RetainedTopic].Values.TryGetValue(RetainedMessages.MarksKey, out var value)
            ? JsonSerializer.Deserialize(value, MqttJson.Default.RetainedMarkArray)!
            : [];
        foreach (var (index, partition) in cluster.Partitions.Index())
        {
            var held = cluster.Nodes.Values.Max(node => node.Logs.Holds.GetValueOrDefault((Guid.Empty, index)));
            var derived = cluster.Nodes.Values.Select(node => node.Engine.Parts.Store.Tail.PositionOf(index))
                .Append(marks.ElementAtOrDefault(index)?.Offset ?? 0).Min();
            for (var offset = partition.Start; offset < held; offset++)
            {
                // The holds do not cover retained messages that a node has yet to read, or the record of an unresolved intent.
                if (partition.Records[offset] is { } record && ((record.Retain && offset >= derived) || IsUnresolved(record.Token)))
                {
                    break;
                }

                if (!compacts)
                {
                    partition.Start = offset + 1;
                }
                else if (cluster.Time.Chance(0.5))
                {
                    partition.Compacted.Add(offset);
                }
            }
        }

        bool IsUnresolved(long token) =>
            token != 0 && Encoding.ASCII.GetBytes($"{token}") is var text && state.Any(json => json.AsSpan().IndexOf(text) >= 0);
    }
}
