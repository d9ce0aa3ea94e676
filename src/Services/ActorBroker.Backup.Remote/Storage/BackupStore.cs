using System.Text.Json.Serialization.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Backup.Remote.Storage;

/// <summary>An object store whose failures are <see cref="BackupException"/>s. This class is thread-safe.</summary>
/// <param name="location">The store's URL or path.</param>
internal sealed class BackupStore(IObjectStore store, string location, TimeProvider time) : IDisposable
{
    private const int MaxConcurrentDeletes = 8;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(1);

    public string Location => location;

    public TimeProvider Time => time;

    /// <summary>Gets the keys of the manifests.</summary>
    public KeyRing Keys { get; private init; } = KeyRing.Empty;

    public static BackupStore Open(string location, S3Options s3, AzureBlobOptions azure, TimeProvider time, KeyRing? keys = null) =>
        new(ObjectStores.OpenWithTimeout(location, s3, azure, RequestTimeout, time), location, time) { Keys = keys ?? KeyRing.Empty };

    public string NameOf(string key) => $"{location.TrimEnd('/')}/{key}";

    /// <summary>Returns the names of the objects and folders in a folder. Those of folders end with '/'.</summary>
    public async Task<HashSet<string>> ListAsync(string folder, CancellationToken cancellation)
    {
        HashSet<string> names = [];
        string? continuation = null;
        do
        {
            var request = store.ListAsync(folder, continuation, cancellation);
            await TranslateAsync(folder, request);
            (var keys, continuation) = await request;
            names.UnionWith(keys.Select(key => key[folder.Length..]));
        }
        while (continuation is not null);
        return names;
    }

    /// <summary>Returns a whole object, or null if it does not exist.</summary>
    public async Task<byte[]?> FindAsync(string key, CancellationToken cancellation)
    {
        try
        {
            return await store.GetAsync(key, cancellation);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
        catch (ObjectStoreException error)
        {
            throw new BackupException(error.Message);
        }
    }

    /// <inheritdoc cref="FindAsync(string, CancellationToken)"/>
    public async Task<T?> FindAsync<T>(string key, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class => await FindAsync(key, cancellation) is { } bytes ? BackupDocument.Decode(NameOf(key), bytes, type) : null;

    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        TranslateAsync(key, store.ReadAsync(key, position, destination, cancellation));

    public Task PutAsync(string key, ObjectContent content, CancellationToken cancellation) =>
        TranslateAsync(key, store.PutAsync(key, content, cancellation));

    public Task PutAsync<T>(string key, T document, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        PutDocumentAsync(key, BackupDocument.Encode(document, type), cancellation);

    public Task PutManifestAsync(string key, BackupManifest manifest, CancellationToken cancellation) =>
        PutDocumentAsync(key, BackupDocument.EncodeManifest(manifest, Keys), cancellation);

    private Task PutDocumentAsync(string key, byte[] document, CancellationToken cancellation) =>
        document is { Length: <= IObjectStore.MaxDocumentBytes } bytes
            ? PutAsync(key, ObjectContent.Of(bytes), cancellation)
            : throw new BackupException($"{NameOf(key)} would list too many files to be read again. Back up fewer topics to this store.");

    public Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellation) => Parallel.ForEachAsync(
        keys, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentDeletes, CancellationToken = cancellation },
        (key, token) => new ValueTask(TranslateAsync(key, store.DeleteAsync(key, token))));

    public void Dispose() => store.Dispose();

    private async Task TranslateAsync(string key, Task request)
    {
        try
        {
            await request;
        }
        catch (ObjectStoreException error)
        {
            throw error.IsDamage
                ? BackupDirectory.Damaged(NameOf(key), error is ObjectNotFoundException ? "is missing" : "is truncated")
                : new BackupException(error.Message);
        }
    }
}
