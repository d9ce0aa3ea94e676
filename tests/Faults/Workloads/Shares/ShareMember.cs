using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>One place in a share group: its members accept most records, give some back or reject them, need longer for others, and forget a few.</summary>
internal sealed class ShareMember(ShareContext context, ShareGroupHistory group, int lane, string name, int seed)
{
    private const int InFlight = 200;
    private readonly Random random = new(seed);
    private int life;

    /// <summary>Reads until it is told to leave.</summary>
    public async Task LiveAsync(CancellationToken leaving)
    {
        var member = $"{name}, life {++life}";
        await using var consumer = new KafkaShareConsumer(context.MemberOptions(group.Name, name, random));
        await consumer.SubscribeAsync([.. context.Topics.Names]);
        List<Task> said = [];
        while (!leaving.IsCancellationRequested)
        {
            if (await ConsumeAsync(consumer) is { } record)
            {
                said.Add(DecideAsync(consumer, record, Note(member, record, consumer.AcquisitionLockTimeoutMs)));
            }

            if (said.Count >= InFlight)
            {
                await Task.WhenAny(said); // some of them take long
                said.RemoveAll(static task => task.IsCompleted);
            }

            if (!context.IsDraining && random.Next(500) == 0)
            {
                await Task.Delay(random.Next(4_000), CancellationToken.None); // long enough for locks to end
            }
        }

        await consumer.UnsubscribeAsync(CancellationToken.None);
        await Task.WhenAll(said);
    }

    private async Task<ConsumeResult?> ConsumeAsync(KafkaShareConsumer consumer)
    {
        try
        {
            return await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(200));
        }
        catch (KafkaException problem)
        {
            context.Refused("member", problem);
            return null;
        }
    }

    private Delivery Note(string member, ConsumeResult record, int lockMs) => group.Add(new Delivery(
        member, context.Topics.NumberOf(record.Partition), record.Offset, WriteId.Of(record.Value is { } value ? value.Span : default), record.DeliveryCount ?? 0, (record.LockedUntil!.Value - lockMs) * 1_000, ShareContext.NowUs));

    private Task DecideAsync(KafkaShareConsumer consumer, ConsumeResult record, Delivery delivery)
    {
        var choice = context.IsDraining ? 0 : random.Next(100);
        return choice switch
        {
            < 82 => SayAsync(consumer, record, delivery, Decision.Accepted),
            < 90 => SayAsync(consumer, record, delivery, Decision.Released),
            < 93 => SayAsync(consumer, record, delivery, Decision.Rejected),
            < 99 => KeepAsync(consumer, record, delivery, random.Next(5_000)),
            _ => Task.CompletedTask,
        };
    }

    /// <summary>Needs longer than a lock lasts, and says so in time, or not.</summary>
    private async Task KeepAsync(KafkaShareConsumer consumer, ConsumeResult record, Delivery delivery, int restMs)
    {
        for (var left = restMs; left > 0; left -= 1_000)
        {
            await SayAsync(consumer, record, delivery, Decision.Renewed);
            await Task.Delay(Math.Min(left, 1_000), CancellationToken.None);
        }

        await SayAsync(consumer, record, delivery, Decision.Accepted);
    }

    private async Task SayAsync(KafkaShareConsumer consumer, ConsumeResult record, Delivery delivery, Decision decision)
    {
        var saidUs = ShareContext.NowUs;
        try
        {
            await consumer.AcknowledgeAsync(record, decision switch
            {
                Decision.Accepted => AcknowledgeType.Accept,
                Decision.Released => AcknowledgeType.Release,
                Decision.Rejected => AcknowledgeType.Reject,
                _ => AcknowledgeType.Renew,
            }, CancellationToken.None);
            var confirmed = new ConfirmedDecision(decision, saidUs, ShareContext.NowUs);
            delivery.Confirm(confirmed);
            if (confirmed.IsFinal)
            {
                context.Progress(lane);
            }
        }
        catch (KafkaException problem)
        {
            context.Refused(decision.ToString().ToLowerInvariant(), problem); // the leader changed, or somebody else has the record
        }
    }
}
