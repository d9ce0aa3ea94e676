using System.Diagnostics;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>An instance of <see cref="ShopTopology"/> in a child process.</summary>
internal sealed class StreamsInstance(string bootstrap, int number, string directory, string protocol)
    : WorkerProcess($"instance {number}", Path.Combine(directory, $"instance-{number}.log"))
{
    /// <summary>The first argument with which this program runs an instance instead of a row.</summary>
    public const string Command = "streams-instance";

    private volatile bool hasRunTask;

    public string StateDirectory { get; } = Path.Combine(directory, $"state-{number}");

    public bool HasRunTask => hasRunTask;

    public void Start() => Launch([Command, bootstrap, $"{number}", StateDirectory, protocol]);

    protected override void RequestStop(Process running) => running.StandardInput.Close();

    protected override void OnOutput(string line) => hasRunTask |= line.Contains("is running", StringComparison.Ordinal);
}
