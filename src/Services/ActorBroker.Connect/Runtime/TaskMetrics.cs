using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Connect.Plugins;

namespace ActorBroker.Connect.Runtime;

/// <summary>Exports the counters of tasks, named after Connect's MBeans and tagged with <c>connector</c> and <c>task</c>.</summary>
internal sealed class TaskMetrics
{
    private const string Source = "kafka.connect.source_task_metrics.";
    private const string Sink = "kafka.connect.sink_task_metrics.";
    private const string Any = "kafka.connect.connector_task_metrics.";
    private const string Error = "kafka.connect.task_error_metrics.";

    private readonly ConcurrentDictionary<string, TaskHandle> tasks = [];

    public TaskMetrics(Meter? meter)
    {
        Counter(Source, "source_record_poll", TaskCounter.Read, "Records returned by a source task");
        Counter(Source, "source_record_write", TaskCounter.Written, "Records of a source task that Kafka acknowledged");
        Gauge(Source, "source_record_active_count", TaskCounter.Active, "Records sent by a source task and not yet acknowledged");
        Counter(Source, "poll_batch_seconds", TaskCounter.ConnectorMicroseconds, "Time spent waiting for a source task's batches");
        Counter(Sink, "sink_record_read", TaskCounter.Read, "Records consumed for a sink task");
        Counter(Sink, "sink_record_send", TaskCounter.Written, "Records that a sink task accepted, after transforms");
        Gauge(Sink, "sink_record_active_count", TaskCounter.Active, "Offsets consumed by a sink task and not yet committed");
        Gauge(Sink, "partition_count", TaskCounter.Partitions, "Partitions assigned to a sink task");
        Counter(Sink, "put_batch_seconds", TaskCounter.ConnectorMicroseconds, "Time that a sink task spent writing batches");
        Counter(Any, "batches", TaskCounter.Batches, "Batches that a task processed");
        Counter(Any, "bytes", TaskCounter.Bytes, "Bytes of the keys and values that a task produced or consumed");
        Counter(Any, "offset_commit_completion", TaskCounter.Commits, "Successful offset commits");
        Counter(Any, "offset_commit_failure", TaskCounter.CommitFailures, "Failed offset commits");
        Counter(Any, "offset_commit_seconds", TaskCounter.CommitMicroseconds, "Time spent in successful offset commits");
        Gauge(Error, "total_record_failures", TaskCounter.Failures, "Failed attempts to process a record");
        Gauge(Error, "total_record_errors", TaskCounter.Errors, "Records that failed after all retries");
        Gauge(Error, "total_records_skipped", TaskCounter.Skipped, "Records skipped because of errors");
        Gauge(Error, "total_retries", TaskCounter.Retries, "Retried operations");
        Gauge(Error, "total_errors_logged", TaskCounter.Logged, "Record errors written to the log");
        Gauge(Error, "deadletterqueue_produce_requests", TaskCounter.DeadLetters, "Dead letters sent");
        Gauge(Error, "deadletterqueue_produce_failures", TaskCounter.DeadLetterFailures, "Dead letters that could not be written");
        Gauge(Error, "last_error_timestamp", TaskCounter.LastErrorMs, "Time of a task's last error, in Unix milliseconds");

        void Counter(string group, string name, TaskCounter counter, string description) =>
            meter?.CreateObservableCounter(group + name, () => Observe(group, counter), description: description);

        void Gauge(string group, string name, TaskCounter counter, string description) =>
            meter?.CreateObservableGauge(group + name, () => Observe(group, counter), description: description);
    }

    public void Add(TaskHandle task) => tasks[task.Name] = task;

    public void Remove(TaskHandle task) => tasks.TryRemove(new(task.Name, task));

    private IEnumerable<Measurement<double>> Observe(string group, TaskCounter counter)
    {
        var kinds = group switch { Source => PluginKind.Source, Sink => PluginKind.Sink, _ => PluginKind.Connector };
        var divisor = counter is TaskCounter.ConnectorMicroseconds or TaskCounter.CommitMicroseconds ? 1e6 : 1;
        return tasks.Values.Where(task => (task.Kind & kinds) != 0).Select(task => new Measurement<double>(
            task.Statistics[counter] / divisor, new("connector", task.Setup.Connector.Context.ConnectorName), new("task", task.Setup.Id)));
    }
}
