using System.Collections.Concurrent;

namespace ActorBroker.Connectors.Debezium.Integrity;

/// <summary>A verification's request to the running task. Without a table, it only waits for the stream to catch up.</summary>
internal sealed class CaptureRequest(string? table, IReadOnlyList<string?[]> keys)
{
    private int done;
    private int size = 1024;

    public string? Table => table;

    /// <summary>Gets the keys to read next.</summary>
    public IReadOnlyList<string?[]> Keys => [.. keys.Skip(done).Take(size)];

    public TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets what to do on the task's thread, before the batch that completes the request is built.</summary>
    public Action? OnServed { get; init; }

    /// <summary>Gets whether the request does not wait for the stream.</summary>
    public bool IsImmediate { get; init; }

    /// <summary>Gets whether <see cref="Shrink"/> has an effect.</summary>
    public bool CanShrink => size > 1;

    /// <summary>Reduces <see cref="Keys"/>, because their rows exceed a batch.</summary>
    public void Shrink() => size = Math.Max(1, size / 4);

    /// <summary>Moves to the next keys, and returns whether there are any.</summary>
    public bool Advance()
    {
        done += size;
        return done < keys.Count;
    }

    /// <summary>Fails the request. The task continues.</summary>
    public void Fail(Exception cause) =>
        Completion.TrySetException(new NotSupportedException($"Failed to capture rows of {table} again: {cause.Message}", cause));
}

/// <summary>Passes requests from any thread to the task, which serves one at a time between the stream's transactions.</summary>
/// <param name="streams">False if the task ends after its snapshot.</param>
internal sealed class CaptureRequests(CaptureGaps gaps, bool streams)
{
    private readonly ConcurrentQueue<CaptureRequest> waiting = new();
    private CaptureRequest? served;

    /// <summary>Gets the request to work on, or null.</summary>
    public CaptureRequest? Current
    {
        get
        {
            while (served is null && waiting.TryPeek(out var next))
            {
                if (next.IsImmediate)
                {
                    next.OnServed!();
                }
                else if (!next.Completion.Task.IsCompleted)
                {
                    return next;
                }

                waiting.TryDequeue(out _);
            }

            return null;
        }
    }

    public async Task<long> CatchUpAsync(CancellationToken cancellation)
    {
        var mark = 0L;
        await (streams ? SubmitAsync(new(null, []) { OnServed = () => mark = gaps.Mark() }, cancellation) : Task.CompletedTask);
        return mark;
    }

    public Task RecaptureAsync(string table, IReadOnlyList<string?[]> keys, CancellationToken cancellation) =>
        !streams ? throw new NotSupportedException("With snapshot.mode=initial_only, the task cannot capture rows again.")
        : keys.Count == 0 ? Task.CompletedTask
        : SubmitAsync(new(table, keys), cancellation);

    public void OnVerified(string? table, long mark)
    {
        if (streams)
        {
            waiting.Enqueue(new(null, []) { OnServed = () => gaps.Resolve(table, mark), IsImmediate = true });
        }
    }

    /// <summary>Records that the next batch has the request's records. The caller must yield that batch.</summary>
    public void MarkServed(CaptureRequest request)
    {
        request.OnServed?.Invoke();
        served = request;
    }

    /// <summary>Makes the task serve a request again, because its records were discarded with a connection.</summary>
    public void Rewind() => served = null;

    /// <summary>Returns what to call when the next batch is delivered.</summary>
    public Func<CancellationToken, ValueTask>? TakeCallback()
    {
        var request = served;
        served = null;
        if (request is null || request.Advance() || !waiting.TryPeek(out var first) || first != request)
        {
            return null;
        }

        waiting.TryDequeue(out _);
        return _ =>
        {
            request.Completion.TrySetResult();
            return default;
        };
    }

    private async Task SubmitAsync(CaptureRequest request, CancellationToken cancellation)
    {
        await using var registration = cancellation.Register(() => request.Completion.TrySetCanceled(cancellation));
        waiting.Enqueue(request);
        await request.Completion.Task;
    }
}
