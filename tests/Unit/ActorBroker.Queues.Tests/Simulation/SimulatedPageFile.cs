using ActorBroker.Queues.Paging;

namespace ActorBroker.Queues.Tests.Simulation;

/// <summary>An index file in memory, for one thread.</summary>
internal sealed class SimulatedPageFile : IPageFile
{
    private long length;

    public Dictionary<long, byte[]> Pages { get; } = [];

    public bool IsFull { get; set; }

    public void Write(long position, ReadOnlySpan<byte> page)
    {
        Pages[position] = IsFull ? throw new IOException("the disk is full") : page.ToArray();
        length = Math.Max(length, position + page.Length);
    }

    public void Read(long position, Span<byte> page) => Pages[position].CopyTo(page);

    public void Shrink(long end)
    {
        if (end < length)
        {
            Pages.Keys.Where(position => position >= end).ToList().ForEach(position => Pages.Remove(position));
            length = end;
        }
    }
}
