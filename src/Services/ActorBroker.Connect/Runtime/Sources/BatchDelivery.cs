using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Runtime;

/// <summary>Counts the acknowledgements of one source batch, whose records all share this callback.</summary>
/// <param name="errors">The policy for rejected records; null in a transaction, where none can be skipped.</param>
/// <param name="onWritten">Called when the first record is acknowledged.</param>
internal sealed class BatchDelivery(TaskRun run, RecordErrorPolicy? errors, IReadOnlyList<SourcePosition> positions, Action onWritten)
{
    private readonly TaskCompletionSource<bool> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int sent;
    private int rejected;
    private volatile bool hasFailed;
    private volatile bool hasWritten;

    /// <summary>Negative until the batch is sealed, so that it reaches zero once.</summary>
    private int outstanding;

    public void AddSent(int count) => sent += count;

    /// <summary>Ends the batch. The result tells whether every record was acknowledged or skipped.</summary>
    public Task<bool> Seal()
    {
        run.Statistics.Add(TaskCounter.Active, sent);
        Count(sent);
        return done.Task;
    }

    public void Report(DeliveryReport report) => Report(report, "a record");

    public void Report(DeliveryReport report, string place)
    {
        if (report.Error is { } error)
        {
            Interlocked.Increment(ref rejected);
            if (!hasFailed && Reject(error, place) is { } failure)
            {
                hasFailed = true;
                run.Fail(failure);
            }
        }
        else if (!hasWritten)
        {
            hasWritten = true;
            onWritten();
        }

        Count(-1);
    }

    /// <summary>Returns the task's failure, or null to skip the record. A missing permission must not discard all records.</summary>
    private Exception? Reject(Exception error, string place)
    {
        var code = (error as KafkaException)?.Error;
        if (code is not (ErrorCode.MessageTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp))
        {
            return error;
        }

        if (errors is null)
        {
            var advice = code == ErrorCode.MessageTooLarge
                ? "To skip such records, set errors.tolerance=all, and producer.override.max.request.size to the topic's max.message.bytes."
                : "A transaction cannot skip it. Change the topic's settings, or drop such records with the Filter transform.";
            return new PermanentConnectException($"The broker rejected {place}: {error.Message.TrimEnd('.')}. {advice}", error);
        }

        try
        {
            errors.Skip(ErrorStage.Produce, error, place, null, positions);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    private void Count(int change)
    {
        if (Interlocked.Add(ref outstanding, change) == 0)
        {
            run.Statistics.Add(TaskCounter.Active, -sent);
            run.Statistics.Add(TaskCounter.Written, sent - rejected);
            done.SetResult(!hasFailed);
        }
    }
}
