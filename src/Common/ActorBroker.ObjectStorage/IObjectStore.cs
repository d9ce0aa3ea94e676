namespace ActorBroker.ObjectStorage;

/// <summary>A bucket or a directory. Keys are relative and separated by '/'. Implementations are thread-safe.</summary>
internal interface IObjectStore : IDisposable
{
    /// <summary>The size limit of <see cref="GetAsync"/>.</summary>
    const int MaxDocumentBytes = 256 << 20;

    /// <summary>Creates or replaces an object atomically. Returns once it is durable and its checksum has been verified.</summary>
    Task PutAsync(string key, ObjectContent content, CancellationToken cancellation);

    /// <summary>Returns a whole object.</summary>
    /// <exception cref="ObjectNotFoundException">The object does not exist.</exception>
    Task<byte[]> GetAsync(string key, CancellationToken cancellation);

    /// <summary>Fills the destination from a position. The destination is not accessed after the task has completed.</summary>
    /// <exception cref="ObjectNotFoundException">The object does not exist.</exception>
    /// <exception cref="CorruptObjectException">The object is too short.</exception>
    Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation);

    /// <summary>Copies an object within the store.</summary>
    /// <param name="size">The object's size in bytes.</param>
    /// <param name="crc">Its CRC-32C, which is verified if the store can do so without a download.</param>
    Task CopyAsync(string source, string target, long size, uint crc, CancellationToken cancellation);

    /// <summary>Deletes an object and what interrupted writes left of it. A missing object is not an error.</summary>
    Task DeleteAsync(string key, CancellationToken cancellation);

    /// <summary>Lists the keys with a prefix, one level deep. A folder is listed as one key that ends with '/'.</summary>
    /// <param name="continuation">Null for the first page.</param>
    Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation);
}

/// <param name="Continuation">Identifies the next page; null on the last page.</param>
internal sealed record ObjectPage(IReadOnlyList<string> Keys, string? Continuation);
