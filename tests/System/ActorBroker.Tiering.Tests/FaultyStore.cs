using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests;

/// <summary>A directory store whose requests can be failed, delayed and observed.</summary>
internal sealed class FaultyStore(string root) : IObjectStore
{
    private readonly DirectoryStore inner = new(root);

    public string Root => root;

    public bool IsDown { get; set; }

    /// <summary>Gets or sets what runs before each request, with its kind and key. It may throw or wait.</summary>
    public Func<StoreAccess, string, CancellationToken, Task>? Before { get; set; }

    /// <summary>Gets or sets what runs after a request has taken effect. Throwing simulates a lost response.</summary>
    public Func<StoreAccess, string, CancellationToken, Task>? After { get; set; }

    /// <summary>Gets all files, in order.</summary>
    public string[] Keys =>
    [
        .. Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(root, path).Replace('\\', '/')).Order(StringComparer.Ordinal),
    ];

    /// <summary>Flips a bit, by default in the middle of the object. A second call repairs it.</summary>
    public void Corrupt(string key, int? position = null)
    {
        using var file = File.OpenHandle(Path.Join(root, key), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var (at, value) = (position ?? (RandomAccess.GetLength(file) / 2), new byte[1]);
        RandomAccess.Read(file, value, at);
        value[0] ^= 1;
        RandomAccess.Write(file, value, at);
    }

    public Task PutAsync(string key, ObjectContent content, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Write, key, () => inner.PutAsync(key, content, cancellation), cancellation);

    public Task<byte[]> GetAsync(string key, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Read, key, () => inner.GetAsync(key, cancellation), cancellation).Unwrap();

    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Read, key, () => inner.ReadAsync(key, position, destination, cancellation), cancellation);

    public Task CopyAsync(string source, string target, long size, uint crc, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Write, target, () => inner.CopyAsync(source, target, size, crc, cancellation), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Delete, key, () => inner.DeleteAsync(key, cancellation), cancellation);

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        RunAsync(StoreAccess.List, prefix, () => inner.ListAsync(prefix, continuation, cancellation), cancellation).Unwrap();

    public void Dispose() => inner.Dispose();

    private async Task<TTask> RunAsync<TTask>(StoreAccess access, string key, Func<TTask> call, CancellationToken cancellation)
        where TTask : Task
    {
        await (Before?.Invoke(access, key, cancellation) ?? Task.CompletedTask);
        var request = IsDown ? throw new IOException("The store is down.") : call();
        await request;
        await (After?.Invoke(access, key, cancellation) ?? Task.CompletedTask);
        return request;
    }
}
