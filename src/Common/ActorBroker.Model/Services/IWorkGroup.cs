namespace ActorBroker.Model.Services;

/// <summary>
/// This node's share of one kind of long-running work, such as Connect's tasks. Disposal stops the local units and
/// hands them over to other workers. Implementations are thread-safe.
/// </summary>
internal interface IWorkGroup : IAsyncDisposable
{
    /// <summary>
    /// Replaces the names of all units that should run in the cluster. Every node calls it from its own copy of the
    /// service's state. A node receives no work before its first call, and runs only units that it has listed.
    /// </summary>
    void Set(IEnumerable<string> units);

    /// <summary>Returns whether another node's process has just ended. It is a hint: a firewall that sends resets looks the same.</summary>
    bool HasExited(int node) => false;

    /// <summary>Returns the least time for which this node stays a member, and so keeps its units, if it falls silent now.</summary>
    TimeSpan FindTimeUntilRemoval() => TimeSpan.Zero;
}

/// <summary>A kind of long-running work.</summary>
/// <param name="Name">A lowercase word, which is the same on all nodes.</param>
/// <param name="RunAsync">
/// Runs a unit on the thread pool until it is removed or moved, which cancels the token. It is not called again after an
/// exception. Two runs of a unit can overlap after a failure, so a unit must hold a lease or be fenced where it writes.
/// </param>
/// <param name="OnFailure">Reports a unit that has thrown, or has not stopped in time.</param>
internal sealed record WorkKind(string Name, Func<string, CancellationToken, Task> RunAsync, Action<string, Exception> OnFailure)
{
    /// <summary>Gets the time after which a cancelled unit is abandoned, so that it can start elsewhere.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
