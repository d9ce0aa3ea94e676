using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Reads all partitions without a group, and goes back now and then to read something again.</summary>
internal sealed class RoamingReader(LoadContext context, string name, bool readsCommitted, int seed)
{
    private readonly Random random = new(seed);
    private readonly ReaderHistory history = context.History.NewReader(name, readsCommitted);

    public ReaderHistory History => history;

    /// <summary>How far it has read each partition.</summary>
    public IReadOnlyList<long> Next { get; private set; } = [];

    public async Task RunAsync(CancellationToken stopping)
    {
        await using var consumer = new RecordedConsumer(context, history, context.ConsumerOptions(name, readsCommitted, random));
        consumer.AssignAll();
        Next = consumer.Next;
        while (!stopping.IsCancellationRequested)
        {
            await consumer.ConsumeAsync(200);
            if (!context.IsDraining && random.Next(2_000) == 0)
            {
                var partition = random.Next(consumer.Next.Count);
                consumer.Seek(partition, Math.Max(0, consumer.Next[partition] - random.Next(300)));
            }
        }
    }
}

/// <summary>One place in a group that only reads and commits. Members come to it and leave.</summary>
internal sealed class GroupReader(LoadContext context, GroupHistory group, string name, int seed)
{
    private readonly Random random = new(seed);
    private int life;

    /// <inheritdoc cref="Transformer.LiveAsync"/>
    public async Task LiveAsync(CancellationToken leaving)
    {
        var history = context.History.NewReader($"{name}, life {++life}", readsCommitted: true);
        group.Join(history);
        await using var consumer = new RecordedConsumer(context, history, context.ConsumerOptions(name, true, random, group.Name, PartitionAssignor.CooperativeSticky));
        await consumer.SubscribeAsync([.. context.Topics.Names]);
        while (!leaving.IsCancellationRequested)
        {
            for (var left = random.Next(1, 300); left > 0 && await consumer.ConsumeAsync(100) is not null; left--)
            {
                // What counts is noted.
            }

            await TryAsync(() => consumer.CommitAsync(group));
            if (random.Next(10) == 0)
            {
                await TryAsync(() => consumer.AskCommittedAsync(group));
            }

            await Task.Delay(random.Next(context.MaxDelayMs), CancellationToken.None);
        }

        await TryAsync(() => consumer.CommitAsync(group));
    }

    private async Task TryAsync(Func<Task> action)
    {
        try
        {
            await action();
        }
        catch (KafkaException problem)
        {
            context.Refused("group reader", problem); // what was not committed is with the next time, or read again
        }
    }
}
