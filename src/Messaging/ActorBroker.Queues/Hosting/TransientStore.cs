using System.Runtime.InteropServices;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Hosting;

/// <summary>Accounts for the memory and the disk space of a node's transient queues. This class is thread-safe.</summary>
internal sealed class TransientStore(BrokerOptions options)
{
    /// <summary>The free space that is left to the logs, in addition to storage.min-free-bytes.</summary>
    private const long SpareBytes = 64 << 20;

    /// <summary>The number of queues with each large body. Equal keys are the same memory, not just the same bytes.</summary>
    private readonly Dictionary<(ReadOnlyMemory<byte> Body, MemoryAccount User), int> sharers = [];
    private long memoryBytes;
    private long diskBytes;

    public long MemoryBytes => Volatile.Read(ref memoryBytes);

    public long DiskBytes => Volatile.Read(ref diskBytes);

    /// <summary>Gets the directory of the spill files. A test broker with its logs in memory gets a temporary one.</summary>
    public string SpillDirectory { get; } = options.Storage.DataDirs.FirstOrDefault(Directory.Exists) is { } data
        ? Path.Combine(data, "transient-queues")
        : Path.Combine(Path.GetTempPath(), $"actorbroker-queues-{Guid.NewGuid():N}");

    /// <summary>Deletes all spill files, including those that a crash has left. No queue may be running.</summary>
    public void DeleteLeftovers()
    {
        try
        {
            if (Directory.Exists(SpillDirectory))
            {
                Directory.Delete(SpillDirectory, recursive: true);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Durable queues do not need the directory, and a transient one reports a failed write.
        }
    }

    public void Add(QueueMessage message, MemoryAccount user) => Account(message, user, +1);

    public void Remove(QueueMessage message, MemoryAccount user) => Account(message, user, -1);

    /// <summary>Appends to a spill file. Nothing is synced, because no transient queue survives its process.</summary>
    /// <returns>Why the messages cannot be written; null if they are.</returns>
    public string? TryWrite(string path, long position, Func<byte[]> encode, out int length)
    {
        length = 0;
        if (DiskBytes >= options.Queues.MaxTransientDiskBytes)
        {
            return "queues.max-transient-disk is reached too";
        }

        try
        {
            Directory.CreateDirectory(SpillDirectory);
            if (new DriveInfo(SpillDirectory).AvailableFreeSpace - SpareBytes < options.Storage.MinFreeBytes)
            {
                return $"the disk of {SpillDirectory} is nearly full";
            }

            var batch = encode();
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
            RandomAccess.Write(file, batch, position);
            length = batch.Length;
            Interlocked.Add(ref diskBytes, length);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"writing to {SpillDirectory} has failed: {error.Message}";
        }
    }

    public void Delete(string path, long length)
    {
        try
        {
            File.Delete(path);
            Interlocked.Add(ref diskBytes, -length);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The file stays counted, and the next start deletes it.
        }
    }

    private void Account(QueueMessage message, MemoryAccount user, int sign)
    {
        var bytes = message.Footprint;
        if (message.Body.Length >= SharedBodies.MinBytes)
        {
            lock (sharers)
            {
                ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(sharers, (message.Body, user), out var wasKnown);
                count += sign;
                Invariant.Check(count >= 0);
                bytes -= wasKnown && count > 0 ? message.Body.Length : 0;
                if (count == 0)
                {
                    sharers.Remove((message.Body, user));
                }
            }
        }

        Interlocked.Add(ref memoryBytes, sign * bytes);
        user[MemoryUse.Transient].Add(sign * bytes);
    }
}
