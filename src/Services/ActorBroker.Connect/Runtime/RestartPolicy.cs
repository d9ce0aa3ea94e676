using System.Data.Common;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.Connect.Store;

namespace ActorBroker.Connect.Runtime;

/// <summary>What a run has written that the next run would write again.</summary>
internal enum RepeatedOutput
{
    None,

    /// <summary>Records whose offsets were not committed.</summary>
    Uncommitted,

    /// <summary>Records of a source's <see cref="SourceBatch.IsPartial"/> batches.</summary>
    Partial,
}

/// <param name="Passed">The largest kind of output that the run has both written and committed.</param>
internal readonly record struct RunOutput(RepeatedOutput Repeated, RepeatedOutput Passed);

/// <summary>Decides which failures of a task are permanent. A failure that keeps repeating the task's output becomes permanent.</summary>
internal sealed class RestartPolicy
{
    public const int MaxOutageRuns = 5;
    public const int MaxErrorRuns = 2;

    private RepeatedOutput repeated;
    private int runs;

    public static bool IsPermanent(Exception error) =>
        error is PermanentConnectException or ConnectDataException or RecordFailedException { IsOutage: false };

    /// <summary>Returns whether an error means that a server was unavailable. The outermost cause that is specific decides.</summary>
    public static bool IsOutage(Exception? error) => error switch
    {
        null or ConnectDataException or PermanentConnectException => false,
        RetriableConnectException or TaskFencedException or LeaseLostException => true,
        DbException database => database.IsTransient,
        KafkaException => TaskRun.IsTransient(error),
        HttpRequestException { StatusCode: >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError } => false,
        IOException { InnerException: not (DbException or KafkaException) } => true,
        SocketException or TimeoutException or HttpRequestException => true,
        _ => IsOutage(error.InnerException),
    };

    /// <summary>Returns whether the schema registry is unavailable or has refused the connector, whatever the record.</summary>
    public static bool IsRegistryFailure(Exception? error) =>
        error is not null && (error is IServiceFailure { AffectsAllRecords: true } || IsRegistryFailure(error.InnerException));

    /// <summary>Records the end of a run, and returns the error that the task fails with.</summary>
    public Exception? Judge(Exception? error, RunOutput output)
    {
        runs = output.Passed >= repeated ? 0 : runs;
        if (error is not null && !IsPermanent(error) && output.Repeated != RepeatedOutput.None)
        {
            (repeated, runs) = (output.Repeated, runs + 1);
            if (runs >= (IsOutage(error) ? MaxOutageRuns : MaxErrorRuns))
            {
                error = new PermanentConnectException(
                    $"{error.Message.Split('\n')[0].TrimEnd().TrimEnd('.')}. The task has failed {runs} times after writing the same "
                    + "records, and each restart would add another copy.", error);
            }
        }

        runs = error is not null && IsPermanent(error) ? 0 : runs;
        return error;
    }
}
