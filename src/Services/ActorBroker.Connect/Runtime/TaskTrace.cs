using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Runtime;

/// <summary>The log events of running tasks.</summary>
internal static partial class TaskTrace
{
    [LoggerMessage(7440, LogLevel.Error, "Task {Task} failed to process {Record} in stage {Stage}: {Reason}")]
    public static partial void RecordFailed(ILogger logger, string task, string record, string stage, string reason);

    [LoggerMessage(7441, LogLevel.Warning, "Task {Task} failed to commit offsets: {Reason}")]
    public static partial void CommitFailed(ILogger logger, string task, string reason);

    [LoggerMessage(7442, LogLevel.Warning, "Task {Task} retries in {Milliseconds} ms: {Reason}")]
    public static partial void Retrying(ILogger logger, string task, long milliseconds, string reason);

    [LoggerMessage(7443, LogLevel.Warning, "Task {Task} did not stop within {Milliseconds} ms and was abandoned")]
    public static partial void Abandoned(ILogger logger, string task, int milliseconds);

    [LoggerMessage(7444, LogLevel.Warning, "Task {Task} failed while stopping: {Reason}")]
    public static partial void StopFailed(ILogger logger, string task, string reason);

    [LoggerMessage(7445, LogLevel.Information, "Created topic {Topic} for connector {Connector}")]
    public static partial void TopicCreated(ILogger logger, string topic, string connector);

    [LoggerMessage(7446, LogLevel.Warning,
        "Connector {Connector} may repeat records without a key in topic {Topic}, with the sequence headers {First} to {Last}")]
    public static partial void RepeatingKeyless(ILogger logger, string connector, string topic, UInt128 first, UInt128 last);

    [LoggerMessage(7447, LogLevel.Warning, "Task {Task} continues, but has a problem with {Problem}")]
    public static partial void PartFailed(ILogger logger, string task, string problem);

    [LoggerMessage(7455, LogLevel.Warning, "Task {Task} cannot continue at its position: {Reason}")]
    public static partial void SinkMoved(ILogger logger, string task, LogBreak reason);
}
