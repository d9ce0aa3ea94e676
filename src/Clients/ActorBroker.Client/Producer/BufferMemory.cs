using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Bytes that records may take until they are delivered. Who finds no room waits, first come first served.</summary>
internal sealed class BufferMemory
{
    private readonly long limit;
    private readonly LinkedList<(long Bytes, TaskCompletionSource Granted)> waiting = [];
    private readonly Lock gate = new();
    private long free;

    public BufferMemory(long limit)
    {
        this.limit = limit;
        free = limit;
    }

    /// <summary>Whether somebody waits, so that batches should be sent without lingering.</summary>
    public bool IsExhausted
    {
        get
        {
            lock (gate)
            {
                return waiting.Count > 0;
            }
        }
    }

    /// <summary>Reserves the bytes if that is possible without waiting.</summary>
    public bool TryReserve(long bytes)
    {
        lock (gate)
        {
            if (waiting.Count > 0 || free < bytes)
            {
                return false;
            }

            free -= bytes;
            return true;
        }
    }

    /// <exception cref="KafkaException">The bytes are more than the whole buffer, or no room came in time.</exception>
    public ValueTask ReserveAsync(long bytes, int maxBlockMs, CancellationToken cancellation)
    {
        if (bytes > limit)
        {
            throw new KafkaException(ErrorCode.MessageTooLarge,
                $"a record of {bytes} bytes is larger than the buffer of {limit} bytes (buffer.memory)");
        }

        LinkedListNode<(long Bytes, TaskCompletionSource Granted)> waiter;
        lock (gate)
        {
            if (TryReserve(bytes))
            {
                return ValueTask.CompletedTask;
            }

            waiter = waiting.AddLast((bytes, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
        }

        return new ValueTask(WaitAsync(waiter, maxBlockMs, cancellation));
    }

    public void Release(long bytes)
    {
        lock (gate)
        {
            free += bytes;
            while (waiting.First is { } first && first.Value.Bytes <= free)
            {
                free -= first.Value.Bytes;
                waiting.RemoveFirst();
                first.Value.Granted.SetResult();
            }
        }
    }

    private async Task WaitAsync(LinkedListNode<(long Bytes, TaskCompletionSource Granted)> waiter, int maxBlockMs, CancellationToken cancellation)
    {
        try
        {
            await waiter.Value.Granted.Task.WaitAsync(TimeSpan.FromMilliseconds(maxBlockMs), cancellation).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is TimeoutException or OperationCanceledException)
        {
            lock (gate)
            {
                if (waiter.Value.Granted.Task.IsCompleted)
                {
                    // It was granted while the time ran out.
                    if (problem is TimeoutException)
                    {
                        return;
                    }

                    free += waiter.Value.Bytes;
                }
                else
                {
                    waiting.Remove(waiter);
                }
            }

            Release(0); // The next waiter may fit.
            if (problem is TimeoutException)
            {
                throw new KafkaException(ErrorCode.RequestTimedOut, $"the producer's buffer stayed full for {maxBlockMs} ms", problem);
            }

            throw;
        }
    }
}
