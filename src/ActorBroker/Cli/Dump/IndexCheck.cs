using System.Buffers.Binary;
using System.Globalization;
using ActorBroker.Records;

namespace ActorBroker.Cli.Dump;

/// <summary>Checks an offset index without printing it: its entries grow, and lead to batches of the segment.</summary>
internal sealed class IndexCheck(CommandContext context, string name, bool comparesLog)
{
    private const int EntrySize = 8;

    /// <summary>False when an entry is wrong.</summary>
    public bool Run()
    {
        var baseOffset = long.Parse(Path.GetFileNameWithoutExtension(name), NumberStyles.None, CultureInfo.InvariantCulture);
        var bytes = File.ReadAllBytes(name);
        using var log = comparesLog ? File.OpenRead(Path.ChangeExtension(name, ".log")) : null;
        var (lastOffset, lastPosition) = (-1, -1);
        for (var at = 0; at + EntrySize <= bytes.Length; at += EntrySize)
        {
            var (offset, position) = (BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at)), BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at + 4)));
            if (at > 0 && offset == 0)
            {
                break; // the rest is preallocated
            }

            if (offset <= lastOffset || position <= lastPosition)
            {
                return Wrong($"entry {at / EntrySize} (offset {baseOffset + offset}, position {position}) is out of order");
            }

            if (log is not null && !LeadsToBatch(log, position, baseOffset + offset))
            {
                return Wrong($"no batch with offset {baseOffset + offset} or lower starts at position {position} of the log");
            }

            (lastOffset, lastPosition) = (offset, position);
        }

        context.Line($"{name} passed sanity check.");
        return true;
    }

    /// <summary>An entry has the last offset of what was appended there.</summary>
    private static bool LeadsToBatch(FileStream log, int position, long offset)
    {
        Span<byte> head = stackalloc byte[RecordBatch.MagicAt + 1];
        log.Position = position;
        return log.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) == head.Length && BinaryPrimitives.ReadInt64BigEndian(head) <= offset && head[RecordBatch.MagicAt] <= RecordBatch.CurrentMagic;
    }

    private bool Wrong(string what)
    {
        context.Error.WriteLine($"actorbroker: {name}: {what}.");
        return false;
    }
}
