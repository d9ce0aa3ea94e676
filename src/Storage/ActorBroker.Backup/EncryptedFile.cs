using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorBroker.Model.Security;

namespace ActorBroker.Backup;

/// <summary>Encrypts a data file in chunks, with a random key that only the manifest has. See docs/formats/encryption.md.</summary>
internal sealed class EncryptedFile : IBackupFile
{
    private const int ChunkBytes = 64 * 1024;
    private const int StoredChunkBytes = ChunkBytes + KeyRing.TagBytes;

    private readonly IBackupFile stored;
    private readonly AesGcm aes;
    private readonly byte[] chunk = new byte[StoredChunkBytes];
    private int filled;

    public EncryptedFile(IBackupFile stored)
    {
        var key = RandomNumberGenerator.GetBytes(KeyRing.KeyBytes);
        this.stored = stored;
        aes = new(key, KeyRing.TagBytes);
        Key = Convert.ToBase64String(key);
    }

    public string Key { get; }

    public long Length { get; private set; }

    /// <summary>Returns the size of a file on its disk or in its store.</summary>
    public static long StoredBytesOf(SavedFile file) => file.Bytes + (file.Key is null ? 0 : CountChunks(file.Bytes) * KeyRing.TagBytes);

    /// <summary>Fills a buffer with the decrypted bytes at a position.</summary>
    /// <param name="read">Does the same for the stored bytes.</param>
    /// <exception cref="BackupException">The file is damaged.</exception>
    public static async Task ReadAsync(SavedFile file, string name, long position, Memory<byte> buffer, Func<long, Memory<byte>, Task> read)
    {
        var first = position / ChunkBytes;
        var start = first * StoredChunkBytes;
        var length = (int)(Math.Min(CountChunks(position + buffer.Length) * StoredChunkBytes, StoredBytesOf(file)) - start);

        // A read that fails may still be writing to the array, so only a successful one returns it.
        var bytes = ArrayPool<byte>.Shared.Rent(length);
        await read(start, bytes.AsMemory(0, length));
        using var aes = new AesGcm(Convert.FromBase64String(file.Key!), KeyRing.TagBytes);
        for (var at = 0; at < length; at += StoredChunkBytes)
        {
            var chunk = bytes.AsSpan(at, Math.Min(StoredChunkBytes, length - at));
            var data = chunk[..^KeyRing.TagBytes];
            try
            {
                aes.Decrypt(NonceOf(first + (at / StoredChunkBytes)), data, chunk[^KeyRing.TagBytes..], data);
            }
            catch (AuthenticationTagMismatchException)
            {
                throw BackupDirectory.Damaged(name, $"fails authentication after byte {start + at}");
            }

            var wanted = at == 0 ? data[(int)(position % ChunkBytes)..] : data;
            var count = Math.Min(wanted.Length, buffer.Length);
            wanted[..count].CopyTo(buffer.Span);
            buffer = buffer[count..];
        }

        ArrayPool<byte>.Shared.Return(bytes);
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, ChunkBytes - filled);
            bytes[..count].CopyTo(chunk.AsSpan(filled));
            bytes = bytes[count..];
            filled += count;
            Length += count;
            if (filled == ChunkBytes)
            {
                WriteChunk();
            }
        }
    }

    public Task CompleteAsync(CancellationToken cancellation)
    {
        if (filled > 0)
        {
            WriteChunk();
        }

        return stored.CompleteAsync(cancellation);
    }

    public void Dispose()
    {
        aes.Dispose();
        stored.Dispose();
    }

    private static long CountChunks(long bytes) => (bytes + ChunkBytes - 1) / ChunkBytes;

    private static byte[] NonceOf(long index)
    {
        var nonce = new byte[KeyRing.NonceBytes];
        BinaryPrimitives.WriteInt64BigEndian(nonce.AsSpan(^sizeof(long)..), index);
        return nonce;
    }

    private void WriteChunk()
    {
        var data = chunk.AsSpan(0, filled);
        aes.Encrypt(NonceOf(CountChunks(Length) - 1), data, data, chunk.AsSpan(filled, KeyRing.TagBytes));
        stored.Write(chunk.AsSpan(0, filled + KeyRing.TagBytes));
        filled = 0;
    }
}
