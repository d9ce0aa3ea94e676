using System.Collections;
using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>A processor with calls in flight, which must complete before their offsets are committed.</summary>
internal interface IAsyncProcessor
{
    bool HasPendingCalls { get; }

    /// <summary>Forwards completed results in input order, and waits until at most <paramref name="maxPending"/> remain.</summary>
    void ForwardResults(int maxPending);
}

/// <summary>Maps values concurrently. Calls for equal keys run one at a time, and all results keep the input order.</summary>
internal sealed class AsyncMapProcessor<TKey, TValue, TResult>(
    Func<TKey, TValue, CancellationToken, ValueTask<TResult>> map, int maxConcurrency)
    : StreamProcessor<TKey, TValue, TKey, TResult>, IAsyncProcessor, IDisposable
{
    private readonly Queue<(StreamRecord<TKey, TValue> Record, ConsumeResult? Origin, Task<TResult> Call)> pending = [];
    private readonly CancellationTokenSource closing = new();

    /// <summary>Compares structurally, so that byte arrays work as keys.</summary>
    private readonly Dictionary<object, Task> lastCalls = new(EqualityComparer<object>.Create(
        StructuralComparisons.StructuralEqualityComparer.Equals, StructuralComparisons.StructuralEqualityComparer.GetHashCode));

    public bool HasPendingCalls => pending.Count > 0;

    /// <summary>Gets whether a null value stays null, whatever its call returns.</summary>
    public bool KeepsTombstones { get; init; }

    private StreamTask Owner => (StreamTask)Context.Host;

    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        ForwardResults(maxConcurrency - 1);
        var key = record.HasKey ? (object?)record.Key : null;
        var previous = key is null ? Task.CompletedTask : lastCalls.GetValueOrDefault(key, Task.CompletedTask);
        var call = CallAsync(record.Key, record.Value, previous, closing.Token);
        if (key is not null)
        {
            lastCalls[key] = call;
        }

        pending.Enqueue((record, Owner.CurrentRecord, call));
        if (Owner.Environment.Wake is { } wake)
        {
            call.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(wake);
        }
    }

    public void ForwardResults(int maxPending)
    {
        while (pending.TryPeek(out var next) && (next.Call.IsCompleted || pending.Count > maxPending))
        {
            Task.WaitAny([next.Call], Owner.Environment.Aborted);
            pending.Dequeue();
            if (next.Record.HasKey && lastCalls.GetValueOrDefault(next.Record.Key!) == next.Call)
            {
                lastCalls.Remove(next.Record.Key!);
            }

            Owner.Environment.OnCallCompleted?.Invoke();
            using var scope = Owner.Resume(next.Origin);
            try
            {
                var result = next.Call.GetAwaiter().GetResult();
                Forward(next.Record.WithMaybe(new Maybe<TResult>(result, next.Record.HasValue || !KeepsTombstones)));
            }
            catch (Exception error) when (Owner.IsProcessingError(error))
            {
                Owner.HandleProcessingError(Context.Name, error);
            }
        }
    }

    public void Dispose()
    {
        closing.Cancel();
        closing.Dispose();
    }

    /// <summary>Results must reach the downstream windows before those close.</summary>
    internal override void AdvanceTime(long timeMs) => ForwardResults(0);

    private async Task<TResult> CallAsync(TKey key, TValue value, Task previous, CancellationToken cancellation)
    {
        // Yielding leaves the caller's synchronization context, which the test driver blocks.
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        cancellation.ThrowIfCancellationRequested();
        return await map(key, value, cancellation).ConfigureAwait(false);
    }
}
