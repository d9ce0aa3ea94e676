using System.Diagnostics;
using ActorBroker.Harness;

namespace StreamsSuite;

/// <summary>An instance of the application in a child process.</summary>
internal sealed class InstanceProcess(string bootstrap, int number, string directory, string protocol)
    : WorkerProcess($"instance {number}", Path.Combine(directory, $"instance-{number}.log"))
{
    private volatile bool hasRunTask;

    public string StateDirectory { get; } = Path.Combine(directory, $"state-{number}");

    public bool HasRunTask => hasRunTask;

    public void Start() => Launch(["fault-instance", bootstrap, $"{number}", StateDirectory, protocol]);

    protected override void RequestStop(Process running) => running.StandardInput.Close();

    protected override void OnOutput(string line) => hasRunTask |= line.Contains("is running", StringComparison.Ordinal);
}
