using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>How safe the records of a log are: decides who may be answered.</summary>
/// <param name="FlushedOffset">Everything below is flushed.</param>
/// <param name="AnswersAfterFlush">Whether nobody is answered before the flush (group commit).</param>
public readonly record struct LogSafety(Offset LogStartOffset, Offset HighWatermark, Offset FlushedOffset, bool AnswersAfterFlush);

/// <summary>Appends that are written and not answered: they wait for the high watermark or for the flush, as they asked for it.</summary>
public sealed class AppendWaits<T>
{
    private static readonly Offset Everything = new(long.MaxValue);

    /// <summary>In the order of their offsets.</summary>
    private readonly Queue<(T Append, Offset LastOffset)> unreplicated = new();
    private readonly Queue<(T Append, Offset LastOffset)> unflushed = new();

    public bool AwaitsFlush => unflushed.Count > 0;

    public bool IsEmpty => unflushed.Count + unreplicated.Count == 0;

    /// <summary>Keeps an append that was just written until it is safe.</summary>
    /// <param name="wantsAll">Whether every in-sync replica has to hold it.</param>
    /// <returns>False when it is safe already, and is to be answered.</returns>
    public bool TryKeep(in T append, Offset lastOffset, bool wantsAll, in LogSafety log)
    {
        if (wantsAll && lastOffset >= log.HighWatermark)
        {
            unreplicated.Enqueue((append, lastOffset));
            return true;
        }

        if (log.AnswersAfterFlush && lastOffset >= log.FlushedOffset)
        {
            unflushed.Enqueue((append, lastOffset));
            return true;
        }

        return false;
    }

    /// <summary>Takes out the next append that is safe now.</summary>
    public bool TryTakeSafe(in LogSafety log, out T append) =>
        TryTakeBelow(unreplicated, log.HighWatermark, out append) || TryTakeBelow(unflushed, log.FlushedOffset, out append);

    /// <summary>Takes out the next append that waits for the high watermark.</summary>
    public bool TryTakeUnreplicated(out T append) => TryTakeBelow(unreplicated, Everything, out append);

    /// <summary>Takes out the next append, whatever it waits for.</summary>
    public bool TryTake(out T append) => TryTakeUnreplicated(out append) || TryTakeBelow(unflushed, Everything, out append);

    private static bool TryTakeBelow(Queue<(T Append, Offset LastOffset)> waiting, Offset end, out T append)
    {
        if (waiting.TryPeek(out var first) && first.LastOffset < end)
        {
            waiting.Dequeue();
            append = first.Append;
            return true;
        }

        append = default!;
        return false;
    }
}
