using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Reading;

/// <summary>
/// Collects the damage checks of one response's slices, so that idle cores can share them. The caller must not use the slices before
/// <see cref="TryComplete"/> succeeds. If it fails, the caller releases them and repeats the reads with the same instance, which
/// then has each read check its own slice.
/// </summary>
internal sealed class DeferredReadChecks : IThreadPoolWorkItem
{
    private const int MinSliceBytes = 8 << 10;

    /// <summary>Checking fewer bytes can take less time than waking a thread.</summary>
    private const int BytesPerWorker = 2 << 20;

    private static readonly int MaxWorkers = Math.Min(Environment.ProcessorCount - 1, 3);

    private readonly List<Check> checks = [];
    private TaskCompletionSource? completion;
    private HashSet<LogFile>? failed;
    private long bytes;
    private int started;
    private int finished;

    /// <summary>Returns whether a check of the file has failed. The repeated read must not leave its checksums to chance.</summary>
    public bool HasFailed(LogFile file) => failed?.Contains(file) == true;

    /// <summary>Accepts the check of a slice, or returns false if the caller has to run it.</summary>
    public bool TryAdd(LogContent content, int segment, in FileSlice slice, bool verifiesChecksums)
    {
        // A simulated disk has no handles, and must see its reads in a repeatable order.
        if (completion is not null || slice.Length < MinSliceBytes || slice.Handle is null
            || slice.HoldsScarceDescriptor(isFirstRead: false))
        {
            return false;
        }

        checks.Add(new Check(content, segment, (int)slice.Position, (int)slice.Position + slice.Length, verifiesChecksums));
        bytes += slice.Length;
        return true;
    }

    /// <summary>Runs the checks, and returns whether all slices are intact. It never waits for a worker that has not started.</summary>
    public bool TryComplete()
    {
        if (checks.Count == 0)
        {
            return true;
        }

        completion = new TaskCompletionSource();
        for (var workers = Math.Min(Math.Min(MaxWorkers, checks.Count - 1), bytes / BytesPerWorker); workers > 0; workers--)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        Execute();
        completion.Task.Wait();
        return failed is null;
    }

    public void Execute()
    {
        for (var next = Interlocked.Increment(ref started); next <= checks.Count; next = Interlocked.Increment(ref started))
        {
            var check = checks[next - 1];
            if (!check.Passes())
            {
                lock (checks)
                {
                    (failed ??= []).Add(check.Content.Segments[check.Segment].Log);
                }
            }

            if (Interlocked.Increment(ref finished) == checks.Count)
            {
                completion!.SetResult();
            }
        }
    }

    private sealed record Check(LogContent Content, int Segment, int Start, int End, bool VerifiesChecksums)
    {
        public bool Passes()
        {
            try
            {
                return new ReadCheck(Content, Segment).FindEnd(Start, End, VerifiesChecksums) == End;
            }
            catch (Exception)
            {
                // The repeated read reports the error on the caller's thread.
                return false;
            }
        }
    }
}
