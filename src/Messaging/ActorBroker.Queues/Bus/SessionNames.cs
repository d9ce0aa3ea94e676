using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Queues.Paging;

namespace ActorBroker.Queues.Bus;

/// <summary>Numbers an entity's sessions, because the index has keys of a fixed size.</summary>
internal sealed class SessionNames(PageSpace pages)
{
    private const int PieceLength = 38;

    private readonly PagedMap<long> numbers = new(pages);
    private readonly PagedMap<Piece> pieces = new(pages);
    private long next = BusLanes.FirstSession;

    public long? Find(string id) => numbers.Find(BusRecords.Digest(id));

    public long GetOrAdd(string id)
    {
        var digest = BusRecords.Digest(id);
        if (numbers.Find(digest) is { } known)
        {
            return known;
        }

        numbers.Set(digest, next);
        for (var start = 0; start < id.Length; start += PieceLength)
        {
            var piece = new Piece { Length = Math.Min(PieceLength, id.Length - start) };
            id.AsSpan(start, piece.Length).CopyTo(piece.Text);
            pieces.Set(new(next, start), piece);
        }

        return next++;
    }

    public string IdOf(long number)
    {
        var id = new StringBuilder();
        foreach (var piece in pieces.From(new(number)))
        {
            id.Append(piece.Text[..piece.Length]);
        }

        return id.ToString();
    }

    public void Remove(long number)
    {
        var id = IdOf(number);
        numbers.Remove(BusRecords.Digest(id));
        for (var start = 0; start < id.Length; start += PieceLength)
        {
            pieces.Remove(new(number, start));
        }
    }

    private struct Piece
    {
        public int Length;
        public Characters Text;
    }

    [InlineArray(PieceLength)]
    private struct Characters
    {
        private char first;
    }
}
