using System.Diagnostics.Metrics;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Herding;

/// <summary>The counts and states of the connectors and tasks on one worker, named after Kafka's JMX metrics.</summary>
internal static class WorkerMetrics
{
    private static readonly string[] TaskStates = [UnitStatus.Running, UnitStatus.Paused, UnitStatus.Failed, UnitStatus.Unassigned];

    public static void Declare(Meter meter, ConnectWorker worker)
    {
        meter.CreateObservableGauge(
            "kafka.connect.worker.connector.count", () => Connectors().Count(), description: "Connectors on this worker");
        meter.CreateObservableGauge("kafka.connect.worker.task.count", () => Tasks().Count(), description: "Tasks on this worker");
        meter.CreateObservableGauge(
            "kafka.connect.connector.status", () => Connectors().Select(static unit => new Measurement<int>(1, Name(unit), Status(unit))),
            description: "1 for the current state of each connector on this worker");
        meter.CreateObservableGauge(
            "kafka.connect.connector.task.status",
            () => Tasks().Select(static unit => new Measurement<int>(1, Name(unit), new("task", unit.Id.Task), Status(unit))),
            description: "1 for the current state of each task on this worker");
        meter.CreateObservableCounter(
            "actorbroker.connect.task.restarts",
            () => Tasks().Select(static unit => new Measurement<int>(unit.Restarts, Name(unit), new("task", unit.Id.Task))),
            description: "Automatic restarts of a task after a failure");
        CountTasks("total", static _ => true);
        foreach (var state in TaskStates)
        {
            CountTasks(state.ToLowerInvariant(), unit => unit.State == state);
        }

        IEnumerable<SupervisedUnit> Connectors() => worker.Units.OfType<ConnectorUnit>();

        IEnumerable<SupervisedUnit> Tasks() => worker.Units.OfType<TaskUnit>();

        void CountTasks(string kind, Func<SupervisedUnit, bool> counts) => meter.CreateObservableGauge(
            $"kafka.connect.worker.connector.{kind}.task.count",
            () => Tasks().GroupBy(Name).Select(tasks => new Measurement<int>(tasks.Count(counts), tasks.Key)),
            description: $"A connector's {kind} tasks on this worker");
    }

    private static KeyValuePair<string, object?> Name(SupervisedUnit unit) => new("connector", unit.Id.Connector);

    private static KeyValuePair<string, object?> Status(SupervisedUnit unit) => new("status", unit.State.ToLowerInvariant());
}
