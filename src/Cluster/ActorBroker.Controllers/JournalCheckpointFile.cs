using System.Buffers.Binary;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Controllers;

/// <summary>
/// Stores a <see cref="JournalCheckpoint"/> in the log directory, outside the journal's own directory. The file is smaller
/// than a sector and is overwritten in place. See docs/internals/controller.md for its layout.
/// </summary>
/// <param name="directoryId">The id of the log directory.</param>
internal sealed class JournalCheckpointFile(IFileSystem files, string logDirectory, Guid directoryId)
{
    public const string Name = ".actorbroker_journal";

    private const int DirectoryAt = 4;
    private const int ReplicaAt = 20;
    private const int PromisedAt = 36;
    private const int EpochAt = 40;
    private const int OffsetAt = 44;
    private const int Size = 52;

    private readonly string path = Path.Combine(logDirectory, Name);

    /// <summary>Returns null if the file is missing or damaged.</summary>
    public JournalCheckpoint? Read()
    {
        if (AtomicFile.TryRead(files, path) is not { Length: >= Size } bytes
            || BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Compute(bytes.AsSpan(DirectoryAt..Size)))
        {
            return null;
        }

        // A directory with a new id is a new replica, whatever files were copied into it.
        var isSameDirectory = new Guid(bytes.AsSpan(DirectoryAt..ReplicaAt), bigEndian: true) == directoryId;
        return new JournalCheckpoint(
            isSameDirectory ? new Guid(bytes.AsSpan(ReplicaAt..PromisedAt), bigEndian: true) : directoryId,
            new ControllerEpoch(BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(PromisedAt))),
            new JournalPosition(
                new Offset(BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(OffsetAt))),
                new ControllerEpoch(BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(EpochAt)))));
    }

    /// <param name="sync">Whether the checkpoint must survive a power failure when this returns.</param>
    public void Write(JournalCheckpoint checkpoint, bool sync)
    {
        Span<byte> bytes = stackalloc byte[Size];
        directoryId.TryWriteBytes(bytes[DirectoryAt..], bigEndian: true, out _);
        checkpoint.ReplicaId.TryWriteBytes(bytes[ReplicaAt..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(bytes[PromisedAt..], checkpoint.Promised.Value);
        BinaryPrimitives.WriteInt32BigEndian(bytes[EpochAt..], checkpoint.Synced.Epoch.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[OffsetAt..], checkpoint.Synced.Offset.Value);
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes[DirectoryAt..]));
        using var file = files.Open(path, FileOpenMode.OpenOrCreate);
        file.Write(bytes, 0);
        if (sync)
        {
            file.Sync();
        }
    }

    /// <summary>Durably gives the journal a new replica id, so that it no longer counts as the voter that it was.</summary>
    public void WriteReplacement()
    {
        Write(JournalCheckpoint.OfReplacement(Guid.NewGuid()), sync: true);
        files.SyncDirectory(logDirectory);
    }
}
