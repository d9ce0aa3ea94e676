using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Keeps one connection's messages in order across partitions. It runs in the engine's actor.</summary>
/// <remarks>
/// Writes to one partition are pipelined. A write to another waits for them, because two publishers could otherwise leave the partitions
/// in orders that contradict each other.
/// </remarks>
/// <param name="hasHistory">Whether the first message must follow those of an earlier connection, or its will.</param>
internal sealed class PublisherChain(EngineContext context, TailOrder order, bool hasHistory)
{
    private Queue<(MessageWrite Write, PublishWriter Writer)>? waiting;
    private TaskCompletionSource? drained;
    private PublishWriter? current;
    private StreamOffset? stored;

    /// <summary>What the next message follows; null until the connection needs a <see cref="MessageOrder"/>.</summary>
    private StreamOffset[]? after;
    private int writing;

    public void Add(MessageWrite write, PublishWriter writer)
    {
        if (waiting is not null)
        {
            waiting.Enqueue((write, writer));
        }
        else if (writer == current || (current is null && !hasHistory) || !order.IsNeeded)
        {
            Write(write, writer);
        }
        else
        {
            waiting = new([(write, writer)]);
            context.Run(SwitchAsync());
        }
    }

    public void OnCompleted(MessageWrite write)
    {
        if (write.StoredBefore is { } position)
        {
            stored = position;
            after = after is null ? null : [];
        }

        if (--writing == 0)
        {
            drained?.SetResult();
            drained = null;
        }
    }

    private void Write(MessageWrite write, PublishWriter writer)
    {
        if (after is not null)
        {
            write.Follow(order.Next(write.Message, after));
        }

        current = writer;
        writing++;
        writer.Add(write);
    }

    private async Task SwitchAsync()
    {
        if (current is null)
        {
            after = await order.FindEndsAsync();
        }

        while (waiting!.TryDequeue(out var next))
        {
            if (next.Writer != current && writing > 0)
            {
                drained = EngineContext.NewSignal();
                await drained.Task;
            }

            if (next.Writer != current && stored is { } position)
            {
                await order.ObserveAsync(position);
                after = [position];
            }

            Write(next.Write, next.Writer);
        }

        waiting = null;
    }
}
