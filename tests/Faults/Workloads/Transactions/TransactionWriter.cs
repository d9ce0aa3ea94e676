using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>
/// All producers of one transactional id, one after the other: each has some transactions that are committed or aborted. Some are abandoned in the middle of one and go on
/// all the same when the next one has their place.
/// </summary>
internal sealed class TransactionWriter(LoadContext context, int lane, int seed)
{
    private readonly Random random = new(seed);
    private readonly List<Task> zombies = [];
    private readonly string transactionalId = $"writer-{lane}";

    /// <summary>Begins no transaction any more once it is told to stop; each has its end then, also those of producers that were abandoned.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        ProducerHistory? before = null;
        for (var life = 1; !stopping.IsCancellationRequested; life++)
        {
            var producer = new RecordedProducer(context, new ProducerHistory(transactionalId, life), context.ProducerOptions(transactionalId, random));
            var isAbandoned = false;
            try
            {
                await producer.InitAsync(before);
                before = producer.History;
                isAbandoned = await LiveAsync(producer, stopping);
            }
            catch (KafkaException problem)
            {
                context.Refused("producer", problem);
            }

            if (!isAbandoned)
            {
                await producer.DisposeAsync();
            }
        }

        await Task.WhenAll(zombies);
    }

    /// <summary>Some transactions of one producer; true when it was abandoned within one.</summary>
    private async Task<bool> LiveAsync(RecordedProducer producer, CancellationToken stopping)
    {
        for (var left = random.Next(5, 60); left > 0 && !stopping.IsCancellationRequested; left--)
        {
            producer.Begin();
            if (!await TryWriteAsync(producer))
            {
                if (!await producer.AbortAsync())
                {
                    return false;
                }

                continue;
            }

            var choice = random.Next(100);
            if (choice < 4)
            {
                zombies.Add(HauntAsync(producer, new Random(random.Next())));
                return true;
            }

            if (choice < 20 ? !await producer.AbortAsync() : await producer.CommitAsync() == Outcome.Unknown)
            {
                return false;
            }

            context.Progress(lane);
            await Task.Delay(random.Next(context.MaxDelayMs), CancellationToken.None); // the load that was asked for
        }

        return false;
    }

    private async Task<bool> TryWriteAsync(RecordedProducer producer)
    {
        try
        {
            for (var left = random.Next(1, 9); left > 0; left--)
            {
                await producer.WriteAsync(context.Topics.Choose(random));
                var pause = random.Next(2_000);
                if (pause < 200)
                {
                    await Task.Delay(pause == 0 ? 15_000 : pause / 6); // so that a transaction has several batches in a partition, or takes too long for its coordinator
                }
            }

            return true;
        }
        catch (KafkaException problem)
        {
            context.Refused("write", problem);
            return false;
        }
    }

    /// <summary>Goes on with its transaction while the next producer takes its place, and a while longer; then it tries to commit, and to have another one.</summary>
    private async Task HauntAsync(RecordedProducer producer, Random random)
    {
        try
        {
            for (var left = random.Next(1, 20); left > 0; left--)
            {
                await Task.Delay(random.Next(100));
                await producer.WriteAsync(context.Topics.Choose(random));
            }

            await producer.CommitAsync();
            producer.Begin();
            await producer.WriteAsync(context.Topics.Choose(random));
            await producer.CommitAsync();
        }
        catch (KafkaException problem)
        {
            context.Refused("abandoned producer", problem);
        }

        await producer.DisposeAsync();
    }
}
