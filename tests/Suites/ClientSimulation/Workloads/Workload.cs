namespace ClientSimulation;

/// <summary>A set of applications with dedicated topics, and the guarantees that they rely on.</summary>
internal abstract class Workload
{
    /// <summary>Creates the topics and starts the long-lived clients.</summary>
    public abstract Task StartAsync();

    /// <summary>Does the work of one round, while faults are injected.</summary>
    public abstract Task WorkAsync();

    /// <summary>Describes what the consumers have yet to receive.</summary>
    public abstract IEnumerable<string> Outstanding();

    /// <summary>Withdraws the Read permission, and describes the consumers that have yet to report it.</summary>
    public virtual IEnumerable<string> DenyReads() => [];

    public abstract Task StopAsync();

    /// <summary>Compares the history with the logs, after all clients have stopped.</summary>
    public abstract Task VerifyAsync();
}
