using System.Collections.ObjectModel;

namespace ActorBroker.Connect;

/// <summary>How a connector divides its work.</summary>
/// <param name="Assignments">
/// One entry for each task. The entries are stored in a topic and shown by the REST API, so they must not contain secrets.
/// </param>
public sealed record TaskPlan(IReadOnlyList<IReadOnlyDictionary<string, string>> Assignments)
{
    /// <summary>A number of tasks that need no assignment.</summary>
    public static TaskPlan Of(int tasks) => new([.. Enumerable.Repeat(ReadOnlyDictionary<string, string>.Empty, tasks)]);
}

/// <summary>Derive from <see cref="SourceConnector{TOptions}"/> or <see cref="SinkConnector{TOptions}"/>.</summary>
public abstract class Connector : Plugin
{
    private protected Connector()
    {
    }

    /// <summary>Checks the settings against the external system when a connector is validated, created or changed.</summary>
    /// <exception cref="PluginSettingsException">The connector cannot work with these settings.</exception>
    public virtual Task ValidateAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Yields a plan, and another whenever the work changes. A different plan restarts the tasks. By default, a source has
    /// one task and a sink has <paramref name="maxTasks"/>.
    /// </summary>
    public virtual IAsyncEnumerable<TaskPlan> PlanTasksAsync(int maxTasks, CancellationToken cancellationToken) =>
        AsyncEnumerable.Repeat(TaskPlan.Of(this is SinkConnector ? maxTasks : 1), 1);
}

/// <summary>Identifies a running task.</summary>
public abstract class ConnectorTaskContext
{
    private protected ConnectorTaskContext()
    {
    }

    /// <summary>The task's position in the <see cref="TaskPlan"/>, from 0.</summary>
    public int TaskId { get; internal init; }

    /// <summary>Contains the task's entries from the <see cref="TaskPlan"/>.</summary>
    public IReadOnlyDictionary<string, string> Assignment { get; internal init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// Shows in the task's status and in health checks that one part of its work, such as a table, has failed while the task
    /// continues with the others. This method is thread-safe.
    /// </summary>
    /// <param name="subject">What has failed, such as <c>table orders</c>.</param>
    /// <param name="problem">The reason and what to do; null once the subject works again.</param>
    public virtual void SetProblem(string subject, string? problem)
    {
    }
}
