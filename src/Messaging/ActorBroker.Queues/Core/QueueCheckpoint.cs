using System.Buffers.Binary;

namespace ActorBroker.Queues.Core;

/// <summary>What is stored about the messages of one priority level. Each end is an exclusive offset.</summary>
/// <param name="ReservedEnd">The messages that the checkpoint's clients may have received.</param>
/// <param name="FlaggedEnd">The messages that are redelivered, whatever those clients claim.</param>
/// <param name="DeadLetteredEnd">The messages that may have reached the dead-letter exchange by expiry or overflow.</param>
/// <param name="FinishedEnd">The messages from <see cref="QueueCheckpoint.RangesEnd"/> on that are finished, except the open ones.</param>
/// <param name="Open">Offsets in ascending order.</param>
internal sealed record LevelCheckpoint(int Level, long ReservedEnd, long FlaggedEnd, long DeadLetteredEnd, long FinishedEnd, long[] Open);

/// <summary>The part of a queue's progress that a share group's ranges cannot express. See docs/formats/queues.md.</summary>
internal sealed record QueueCheckpoint
{
    private const byte Version = 1;

    /// <summary>Gets the number that orders the checkpoints, so that a delayed write cannot replace a later one.</summary>
    public long Sequence { get; init; }

    /// <summary>Gets the epoch of the log that the offsets refer to.</summary>
    public int LeaderEpoch { get; init; }

    /// <summary>Gets the end of the messages that a leader without checkpoints, or another cluster, may have handed out.</summary>
    public long UncertainEnd { get; init; }

    /// <summary>Gets the offset below which the ranges include all finished messages.</summary>
    public long RangesEnd { get; init; }

    /// <summary>Gets the clients that may have consumers or messages, with their nodes.</summary>
    public KeyValuePair<Guid, int>[] Clients { get; init; } = [];

    public LevelCheckpoint[] Levels { get; init; } = [];

    /// <summary>Gets the messages that consumers have given up, and that have not reached the dead-letter exchange.</summary>
    public KeyValuePair<long, DeathReason>[] Rejected { get; init; } = [];

    /// <inheritdoc cref="ReadyEntries.Returns"/>
    public KeyValuePair<long, long>[] Returns { get; init; } = [];

    /// <inheritdoc cref="ReadyEntries.Rotation"/>
    public int Rotation { get; init; }

    /// <summary>Gets the messages that were returned without raising their delivery counts, and must be flagged.</summary>
    public long[] Seen { get; init; } = [];

    /// <summary>Gets what a Service Bus entity adds; null for other queues.</summary>
    public EntityCheckpoint? Entity { get; init; }

    /// <summary>Gets the encoded <see cref="EntryAnnotations"/> by offset.</summary>
    public KeyValuePair<long, byte[]>[] Annotations { get; init; } = [];

    /// <summary>Gets the rejected and the returned messages.</summary>
    public IEnumerable<long> Offsets => Rejected.Select(static one => one.Key).Concat(Returns.Select(static one => one.Key));

    /// <exception cref="IOException">The checkpoint is incomplete, or has an unknown version.</exception>
    public static QueueCheckpoint Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        if (reader.ReadByte() is not Version and var version)
        {
            throw new IOException($"its checkpoint has the unknown version {version}. Upgrade this node");
        }

        return new()
        {
            Sequence = BinaryPrimitives.ReverseEndianness(reader.ReadInt64()),
            LeaderEpoch = (int)Number(),
            UncertainEnd = Number(),
            RangesEnd = Number(),
            Clients = List(() => KeyValuePair.Create(new Guid(reader.ReadBytes(16), bigEndian: true), (int)Number())),
            Levels = List(() => new LevelCheckpoint((int)Number(), Number(), Number(), Number(), Number(), Deltas())),
            Rejected = List(() => KeyValuePair.Create(Number(), (DeathReason)Number())),
            Rotation = (int)Number(),
            Returns = List(() => KeyValuePair.Create(Number(), Number())),
            Seen = List(Number),
            Entity = reader.BaseStream.Position == bytes.Length ? null : new(Number(), Number(), Number(), List(Number))
            {
                CommonCursor = Number(),
                Cursors = List(() => KeyValuePair.Create(new Guid(reader.ReadBytes(16), bigEndian: true), Number())),
            },
            Annotations = reader.BaseStream.Position == bytes.Length
                ? []
                : List(() => KeyValuePair.Create(Number(), List(reader.ReadByte))),
        };

        long Number() => reader.Read7BitEncodedInt64();

        T[] List<T>(Func<T> read) => Number() is >= 0 and var count && count <= bytes.Length
            ? [.. Enumerable.Range(0, (int)count).Select(_ => read())]
            : throw new IOException("its checkpoint has a list with an invalid length");

        long[] Deltas()
        {
            var offset = 0L;
            return List(() => offset += Number());
        }
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(BinaryPrimitives.ReverseEndianness(Sequence));
        Write(LeaderEpoch, UncertainEnd, RangesEnd, Clients.Length);
        foreach (var (client, node) in Clients)
        {
            writer.Write(client.ToByteArray(bigEndian: true));
            Write(node);
        }

        Write(Levels.Length);
        foreach (var level in Levels)
        {
            Write(level.Level, level.ReservedEnd, level.FlaggedEnd, level.DeadLetteredEnd, level.FinishedEnd, level.Open.Length);
            for (var index = 0; index < level.Open.Length; index++)
            {
                Write(level.Open[index] - (index == 0 ? 0 : level.Open[index - 1]));
            }
        }

        Write(Rejected.Length);
        foreach (var (offset, reason) in Rejected)
        {
            Write(offset, (long)reason);
        }

        Write(Rotation, Returns.Length);
        foreach (var (offset, behind) in Returns)
        {
            Write(offset, behind);
        }

        Write([Seen.Length, .. Seen]);

        // Annotations follow an entity's fields, which release 1.0.0 reads last, and ignores in a queue.
        if ((Entity ?? (Annotations is [] ? null : new(0, 0, 0, []))) is { } entity)
        {
            Write([entity.End, entity.NotesStart, entity.IdsStart, entity.Totals.Length, .. entity.Totals]);
            Write(entity.CommonCursor, entity.Cursors.Length);
            foreach (var (subscription, cursor) in entity.Cursors)
            {
                writer.Write(subscription.ToByteArray(bigEndian: true));
                Write(cursor);
            }
        }

        if (Annotations is not [])
        {
            Write(Annotations.Length);
            foreach (var (offset, table) in Annotations)
            {
                Write(offset, table.Length);
                writer.Write(table);
            }
        }

        return bytes.ToArray();

        void Write(params ReadOnlySpan<long> numbers)
        {
            foreach (var number in numbers)
            {
                writer.Write7BitEncodedInt64(number);
            }
        }
    }

    public LevelCheckpoint? Find(int level) => Array.Find(Levels, one => one.Level == level);

    /// <summary>Returns whether a message of a level is finished, although the ranges may not include it.</summary>
    public bool IsFinished(LevelCheckpoint? level, long offset) =>
        offset < level?.FinishedEnd && offset >= RangesEnd && Array.BinarySearch(level.Open, offset) < 0;

    /// <summary>Removes what it says about the offsets from an end on, whose records were written in a later epoch.</summary>
    public QueueCheckpoint Below(long end) => this with
    {
        UncertainEnd = Math.Min(UncertainEnd, end),
        RangesEnd = Math.Min(RangesEnd, end),
        Levels = Array.ConvertAll(Levels, level => new LevelCheckpoint(
            level.Level, Math.Min(level.ReservedEnd, end), Math.Min(level.FlaggedEnd, end), Math.Min(level.DeadLetteredEnd, end),
            Math.Min(level.FinishedEnd, end), Array.FindAll(level.Open, offset => offset < end))),
        Rejected = Array.FindAll(Rejected, one => one.Key < end),
        Returns = Array.FindAll(Returns, one => one.Key < end),
        Seen = Array.FindAll(Seen, offset => offset < end),
        Entity = Entity?.Below(end),
        Annotations = Array.FindAll(Annotations, one => one.Key < end),
    };
}
