using ActorBroker.Client;
using ActorBroker.Mqtt.Core;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Chooses a message's partition by its topic, as Kafka's Java producer does by the key.</summary>
internal sealed class MessageWriters(EngineContext context, MessageStore store)
{
    private readonly Dictionary<string, List<PublishWriter>> topics = [];

    public PublishWriter For(string kafkaTopic, ReadOnlySpan<byte> key)
    {
        var count = store.Tail.StreamsOf(kafkaTopic).Length;
        var index = count > 1 ? Murmur2.PartitionOf(key, count) : 0;
        var writers = topics.TryGetValue(kafkaTopic, out var known) ? known : topics[kafkaTopic] = [];
        while (writers.Count <= index)
        {
            writers.Add(new(context, store, new(kafkaTopic, writers.Count)));
        }

        return writers[index];
    }
}
