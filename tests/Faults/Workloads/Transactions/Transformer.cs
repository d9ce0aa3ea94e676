using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>
/// One place in a group that makes a new record of each that it reads, and commits both in one transaction. Members come to it and leave, each with a producer
/// that takes the place of the one before.
/// </summary>
internal sealed class Transformer(LoadContext context, GroupHistory group, string topic, PartitionAssignor assignor, string transactionalId, int seed)
{
    private readonly Random random = new(seed);
    private ProducerHistory? before;
    private int life;

    /// <summary>One member, from its start until it is told to leave.</summary>
    /// <exception cref="KafkaException">It could not go on.</exception>
    public async Task LiveAsync(CancellationToken leaving)
    {
        await using var producer = new RecordedProducer(context, new ProducerHistory(transactionalId, ++life), context.ProducerOptions(transactionalId, random));
        await producer.InitAsync(before);
        before = producer.History;
        var history = context.History.NewReader($"{transactionalId}, life {life}", readsCommitted: true);
        group.Join(history);
        await using var consumer = new RecordedConsumer(context, history, context.ConsumerOptions(transactionalId, true, random, group.Name, assignor));
        await consumer.SubscribeAsync(topic);
        while (!leaving.IsCancellationRequested)
        {
            var rebalances = consumer.Rebalances;
            if (await consumer.ConsumeAsync(200) is { } first && !await TransformAsync(producer, consumer, first, rebalances))
            {
                return;
            }
        }
    }

    /// <summary>Transforms some records in one transaction; false when the producer can do nothing more.</summary>
    /// <param name="rebalances">How many there were before the first record was read: when another one comes in between, what was read is not to be committed.</param>
    private async Task<bool> TransformAsync(RecordedProducer producer, RecordedConsumer consumer, ConsumeResult first, int rebalances)
    {
        producer.Begin(group);
        if (await TryTransformAsync(producer, consumer, first, rebalances))
        {
            switch (await producer.CommitAsync())
            {
                case Outcome.Committed:
                    return true;
                case Outcome.Unknown:
                    return false;
            }
        }
        else if (!await producer.AbortAsync())
        {
            return false;
        }

        await consumer.ReturnToCommittedAsync();
        return true;
    }

    private async Task<bool> TryTransformAsync(RecordedProducer producer, RecordedConsumer consumer, ConsumeResult first, int rebalances)
    {
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = [];
        try
        {
            var left = random.Next(1, 40);
            for (var record = first; record is not null; record = --left > 0 ? await consumer.ConsumeAsync(10) : null)
            {
                var hops = RecordedProducer.HopsOf(record);
                await producer.WriteAsync(context.Topics.ChooseBehind(record.Partition, hops, random), hops + 1, new Source(context.Topics.NumberOf(record.Partition), record.Offset));
                offsets[record.Partition] = new OffsetAndMetadata(record.Offset + 1, record.LeaderEpoch);
            }

            if (random.Next(300) == 0)
            {
                await Task.Delay(random.Next(20_000)); // its group, and the coordinator of the transaction, may lose their patience
            }

            await producer.SendOffsetsAsync(offsets, consumer.Member);
            return rebalances == consumer.Rebalances && random.Next(20) > 0; // now and then for no reason
        }
        catch (KafkaException problem)
        {
            context.Refused("transformer", problem);
            return false;
        }
    }
}
