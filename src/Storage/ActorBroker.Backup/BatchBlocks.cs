using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ActorBroker.Records;

namespace ActorBroker.Backup;

/// <summary>Splits a data file into blocks of whole batches, verifies it, and reads one block ahead.</summary>
/// <param name="name">The file's path or URL.</param>
/// <param name="read">Fills a buffer from a position.</param>
internal sealed class BatchBlocks(SavedFile file, string name, int blockBytes, Func<long, Memory<byte>, CancellationToken, Task> read)
{
    /// <inheritdoc cref="IBackupReader.ReadAsync"/>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (current, next) = ((Block?)null, Start(0, [], 0, cancellation));
        try
        {
            while (next is not null)
            {
                current?.Return();
                (current, next) = (next, null);
                await current.Filled;
                var (whole, incompleteBytes) = Split(current);
                hash.AppendData(current.Bytes.Span[..whole]);
                if (current.Position + whole < file.Bytes)
                {
                    next = Start(current.Position + whole, current.Bytes.Span[whole..], incompleteBytes, cancellation);
                }
                else if (Convert.ToHexStringLower(hash.GetCurrentHash()) != file.Sha256)
                {
                    throw BackupDirectory.Damaged(name, "does not match its checksum");
                }

                if (whole > 0)
                {
                    yield return current.Bytes[..whole];
                }
            }
        }
        finally
        {
            await (next?.Filled ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            current?.Return();
            next?.Return();
        }
    }

    /// <param name="known">The bytes at the position that were already read.</param>
    private Block Start(long position, ReadOnlySpan<byte> known, int minBytes, CancellationToken cancellation)
    {
        var length = (int)Math.Min(Math.Max(blockBytes, minBytes), file.Bytes - position);
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        known.CopyTo(buffer);
        return new(position, buffer, length, FillAsync(position + known.Length, buffer.AsMemory(known.Length..length), cancellation));
    }

    private Task FillAsync(long position, Memory<byte> buffer, CancellationToken cancellation) => file.Key is null
        ? read(position, buffer, cancellation)
        : EncryptedFile.ReadAsync(file, name, position, buffer, (start, stored) => read(start, stored, cancellation));

    /// <summary>Returns the length of the whole batches, and the size of the batch after them if its header is in the block.</summary>
    private (int Whole, int IncompleteBytes) Split(Block block)
    {
        var whole = 0;
        while (file.Bytes - block.Position - whole is > 0 and var remaining)
        {
            var rest = block.Bytes.Span[whole..];
            if (rest.Length < RecordBatch.LogOverhead && rest.Length < remaining)
            {
                break;
            }

            var size = rest.Length < RecordBatch.LogOverhead
                ? 0
                : RecordBatch.LogOverhead + (long)BinaryPrimitives.ReadInt32BigEndian(rest[RecordBatch.BatchLengthAt..]);
            if (size <= RecordBatch.MagicAt || size > Math.Min(remaining, Array.MaxLength))
            {
                throw BackupDirectory.Damaged(name, $"has an invalid batch length at byte {block.Position + whole}");
            }

            if (size > rest.Length)
            {
                return (whole, (int)size);
            }

            whole += (int)size;
        }

        return (whole, 0);
    }

    private sealed class Block(long position, byte[] buffer, int length, Task filled)
    {
        public long Position => position;

        public ReadOnlyMemory<byte> Bytes => buffer.AsMemory(0, length);

        public Task Filled => filled;

        public void Return() => ArrayPool<byte>.Shared.Return(buffer);
    }
}
