using System.Diagnostics;
using System.Text;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>A <see cref="WorkerHost"/> in a child process.</summary>
/// <param name="files">The path of its journal and its log, without the extension.</param>
internal sealed class HostProcess(string group, string files, bool isBatch, string[] properties)
    : WorkerProcess(Path.GetFileName(files), $"{files}.log")
{
    /// <summary>The first argument with which this program runs a host instead of a row.</summary>
    public const string Command = "consumer-host";

    private readonly string journal = $"{files}.journal";
    private long journalLengthAtStart;
    private long readLength;

    /// <summary>Gets whether it has handled a record since it was started or continued.</summary>
    public bool IsWorking => JournalLength > journalLengthAtStart;

    private long JournalLength => File.Exists(journal) ? new FileInfo(journal).Length : 0;

    public void Start()
    {
        journalLengthAtStart = JournalLength;
        Launch([Command, group, journal, isBatch ? "batch" : "single", .. properties]);
    }

    public override void Signal(string signal)
    {
        journalLengthAtStart = JournalLength;
        base.Signal(signal);
    }

    /// <summary>Returns the entries since the last call, without one that is still being written.</summary>
    public IEnumerable<JournalEntry> ReadJournal()
    {
        using var file = File.OpenHandle(journal, FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[RandomAccess.GetLength(file) - readLength];
        var length = bytes.AsSpan(0, RandomAccess.Read(file, bytes, readLength)).LastIndexOf((byte)'\n') + 1;
        readLength += length;
        return Encoding.ASCII.GetString(bytes, 0, length).Split('\n')[..^1].Select(JournalEntry.Parse);
    }

    protected override void RequestStop(Process running) => Signal("TERM");
}
