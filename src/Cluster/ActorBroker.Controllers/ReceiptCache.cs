using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Controllers;

/// <summary>
/// The receipts of recent commands, with which one controller recognizes a resent command. The receipts of earlier
/// controllers are loaded from the journal on demand.
/// </summary>
/// <param name="termStart">The end of the journal when this controller started to serve.</param>
internal sealed class ReceiptCache(MetadataJournal journal, Offset termStart)
{
    private const int MaxCount = 20_000;
    private const int MaxBytes = 16 << 20;
    private const int ReadBytes = 1 << 20;

    private readonly Dictionary<Guid, CommandReceipt> byId = [];
    private readonly Queue<CommandReceipt> byAge = new();
    private Offset loadedFrom = termStart;
    private long bytes;

    /// <summary>Returns the reply to an earlier attempt of the command, or null.</summary>
    /// <exception cref="IOException">The journal cannot be read.</exception>
    public ControllerReply? Find(ForwardingHeader header)
    {
        Load(Offset.Max(new Offset(header.AfterVersion), journal.Snapshot?.Position.Offset ?? Offset.Zero));
        return byId.GetValueOrDefault(header.Id)?.ReadReply();
    }

    public void Add(CommandReceipt receipt)
    {
        if (!byId.TryAdd(receipt.Id, receipt))
        {
            return;
        }

        byAge.Enqueue(receipt);
        bytes += receipt.SizeInBytes;
        while (byAge.Count > MaxCount || bytes > MaxBytes)
        {
            var oldest = byAge.Dequeue();
            byId.Remove(oldest.Id);
            bytes -= oldest.SizeInBytes;
        }
    }

    private void Load(Offset from)
    {
        var next = from;
        while (next < loadedFrom && journal.Read(next, loadedFrom, ReadBytes) is { Batches.IsEmpty: false } slice)
        {
            CommandReceipt.ReadAll(slice.Bytes.Span).ForEach(Add);
            next = slice.Batches[^1].NextOffset;
        }

        loadedFrom = Offset.Min(loadedFrom, from);
    }
}
