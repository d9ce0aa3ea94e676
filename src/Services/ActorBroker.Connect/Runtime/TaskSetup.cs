namespace ActorBroker.Connect.Runtime;

/// <summary>A connector that is ready to run.</summary>
/// <param name="Context">Its name, its settings with the placeholders resolved, and the worker's facilities.</param>
/// <param name="Access">Connects as the connector's principal.</param>
internal sealed record ConnectorSetup(PluginContext Context, ClientAccess Access)
{
    /// <summary>Gets the function that masks the connector's secrets in a text.</summary>
    public Func<string, string> Redact { get; init; } = static text => text;
}

/// <summary>One task of a connector. Its callbacks run on the task's threads.</summary>
/// <param name="Assignment">The task's entries in the connector's <see cref="TaskPlan"/>.</param>
internal sealed record TaskSetup(ConnectorSetup Connector, int Id, int TaskCount, IReadOnlyDictionary<string, string> Assignment)
{
    public Action? OnStarted { get; init; }

    /// <summary>Gets the callback for a change of <see cref="TaskHandle.Problems"/>.</summary>
    public Action? OnProblems { get; init; }

    /// <summary>Gets the callback for the task's first use of each topic (KIP-558).</summary>
    public Action<string>? OnTopic { get; init; }

    /// <summary>Gets the check that these settings are the newest, which runs before and after a transactional id is taken.</summary>
    public Func<CancellationToken, Task<bool>>? IsCurrentAsync { get; init; }
}

/// <summary>Another instance may have replaced the task. Restart it only if it is still assigned to this worker.</summary>
internal sealed class TaskFencedException(string message, Exception? inner = null) : Exception(message, inner);
