using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;
using ActorBroker.Connect.Store;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Connect.Herding;

/// <summary>Runs a connector's planning, and stores the tasks that it yields.</summary>
internal sealed class ConnectorUnit(ConnectWorker worker, UnitId id) : SupervisedUnit(worker, id)
{
    protected override bool IsOutdated(StoredConnector known, StoredConnector current) => known.TargetVersion != current.TargetVersion;

    protected override Task AttemptAsync(StoredConnector connector, CancellationToken cancellation)
    {
        if (connector.Target == TargetState.Started)
        {
            return new TaskThreads(connector.Name).RunAsync(() => PlanAsync(connector, cancellation));
        }

        Report(connector.Target == TargetState.Paused ? UnitStatus.Paused : UnitStatus.Stopped);
        return Task.CompletedTask;
    }

    /// <summary>The awaits keep their context, so that the plug-in's code stays on the connector's threads.</summary>
    private async Task PlanAsync(StoredConnector connector, CancellationToken cancellation)
    {
        // A Java worker or another release may have accepted these settings.
        var prepared = Prepare(connector);
        var report = await Worker.Runtime.ValidateAsync(prepared.Setup.Context).ConfigureAwait(true);
        if (report.Errors.Count > 0)
        {
            throw new PluginSettingsException(report.Errors);
        }

        foreach (var warning in report.Warnings)
        {
            HerderTrace.SettingWarning(prepared.Setup.Context.Logger, connector.Name, warning.Message);
        }

        await using var plugin = Worker.Runtime.CreateConnector(prepared.Setup.Context);
        var maxTasks = Math.Min(prepared.MaxTasks, Worker.Host.Options.MaxTasks);
        var memory = prepared.Setup.Access.Memory[MemoryUse.Connectors];
        var affordable = CountAffordableTasks(connector, memory);
        await foreach (var plan in plugin.PlanTasksAsync(Math.Min(maxTasks, affordable), cancellation).ConfigureAwait(true))
        {
            if (plan.Assignments.Count > maxTasks && prepared.Setting("tasks.max.enforce")?.ToUpperInvariant() != "FALSE")
            {
                throw new PluginSettingsException("tasks.max", $"The connector planned {plan.Assignments.Count} tasks, which is too many.");
            }

            var tasks = plan.Assignments.Select(assignment => prepared.StoreTask(report.Plugin.Name, assignment)).ToList();
            await Worker.Store.WriteAsync(state => Commit(state, connector, tasks), cancellation).ConfigureAwait(true);
            await Worker.FenceAsync(connector.Name, cancellation).ConfigureAwait(true);
            cancellation.ThrowIfCancellationRequested();
            var isHeldBack = tasks.Count == affordable && affordable < maxTasks;
            Report(UnitStatus.Running, isHeldBack ? $"Only {affordable} of {maxTasks} tasks run: {memory.Deny()}." : null);
        }
    }

    /// <summary>Stored tasks are always kept. While a node starts, they may not hold their memory yet.</summary>
    private int CountAffordableTasks(StoredConnector connector, MemoryHolder memory)
    {
        var more = (long)TaskMemoryBudget.CountAffordable(memory) * Math.Max(1, Worker.Host.LiveWorkers().Count);
        var count = connector.HasCurrentTasks ? Math.Max(connector.Tasks.Count, more) : connector.Tasks.Count + more;
        return count > 0 ? int.CreateSaturating(count) : throw new IOException($"The connector cannot start a task: {memory.Deny()}.");
    }

    private ConfigRecord[] Commit(ConfigState state, StoredConnector planned, List<IReadOnlyDictionary<string, string>> tasks)
    {
        if (state.Find(planned.Name) is not { } current || current.Version != planned.Version || IsOutdated(planned, current)
            || (current.HasCurrentTasks && current.Tasks.Count == tasks.Count
                && current.Tasks.Zip(tasks, StoredConnector.AreEqual).All(static isEqual => isEqual)))
        {
            return [];
        }

        var limit = Worker.Host.Options.MaxTasks;
        return state.Connectors.Sum(static other => other.Tasks.Count) - current.Tasks.Count + tasks.Count <= limit
            ? [.. ConfigRecord.Tasks(planned.Name, tasks), .. Worker.EraseSecrets(current, tasks.Count)]
            : throw new PluginSettingsException("tasks.max", $"The cluster would have more than {limit} tasks (connect.max-tasks).");
    }
}
