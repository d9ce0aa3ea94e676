using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Writes numbered records to all partitions, by one producer after the other.</summary>
internal sealed class ShareWriter(ShareContext context, int number, int seed)
{
    private readonly Random random = new(seed);
    private int written;

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await using var producer = new KafkaProducer(context.ProducerOptions($"writer-{number}", random));
            for (var left = random.Next(500, 5_000); left > 0 && !stopping.IsCancellationRequested; left--)
            {
                var to = context.Topics[random.Next(context.Topics.Count)];
                try
                {
                    await producer.EnqueueAsync(new ProducerRecord(to.Topic, null, new WriteId(number, written++).ToValue(), to.Partition), Note, CancellationToken.None);
                }
                catch (KafkaException problem)
                {
                    context.Refused("producer", problem);
                }

                if (random.Next(3) == 0)
                {
                    await Task.Delay(random.Next(30), CancellationToken.None); // the load that was asked for
                }
            }
        }
    }

    private void Note(DeliveryReport report)
    {
        if (report.Metadata is not null)
        {
            context.Progress(number);
        }
    }
}
