using System.Diagnostics;
using ActorBroker.Harness;

namespace HostedConsumersSuite;

/// <summary>A <see cref="WorkerHost"/> in a child process.</summary>
/// <param name="files">The path of its journal and its log, without the extension.</param>
internal sealed class HostProcess(string group, string files, bool isBatch, string[] properties)
    : WorkerProcess(Path.GetFileName(files), $"{files}.log")
{
    private long journalLengthAtStart;

    public string Journal { get; } = $"{files}.journal";

    /// <summary>Gets whether it has handled a record since it was started or continued.</summary>
    public bool IsWorking => JournalLength > journalLengthAtStart;

    private long JournalLength => File.Exists(Journal) ? new FileInfo(Journal).Length : 0;

    public void Start()
    {
        journalLengthAtStart = JournalLength;
        Launch(["host", group, Journal, isBatch ? "batch" : "single", .. properties]);
    }

    public override void Signal(string signal)
    {
        journalLengthAtStart = JournalLength;
        base.Signal(signal);
    }

    protected override void RequestStop(Process running) => Signal("TERM");
}
