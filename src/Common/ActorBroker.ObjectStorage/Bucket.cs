using System.Runtime.CompilerServices;
using ActorBroker.Model.Options;
using ActorBroker.Network.Outbound;

namespace ActorBroker.ObjectStorage;

/// <summary>A bucket or a container, as tiered storage, backups and the sinks use it. See docs/decisions/0078.</summary>
/// <param name="root">What precedes every key: nothing, or folders that end with '/'.</param>
internal sealed class Bucket(IBucketClient client, RequestPolicy policy, string root = "") : IObjectStore
{
    /// <summary>The size that a download of unknown length is given time for.</summary>
    private const int AssumedBytes = 64 << 20;

    public StoreRequests Requests { get; } = new(client, policy);

    public StagedUploads Uploads => new(client, Requests);

    /// <summary>Opens a node's store. The provider is loaded by name, so that only the program depends on its SDK.</summary>
    public static Bucket Open(BucketLocation location, S3Options s3, AzureBlobOptions azure)
    {
        var name = location.IsAzure
            ? "ActorBroker.AzureBlob.AzureBucketClient, ActorBroker.AzureBlob"
            : "ActorBroker.Tiering.S3.S3Uploader, ActorBroker.Tiering.S3";
        var type = Type.GetType(name)
            ?? throw new NotSupportedException("Only the actorbroker program supports S3 and Azure. Set the store to a directory.");
        object options = location.IsAzure ? azure : s3;
        var constructor = type.GetConstructor([typeof(string), options.GetType(), typeof(OutboundHttp)])!;
        var outbound = new OutboundHttp { Proxy = HttpClient.DefaultProxy };
        var provider = System.Reflection.ConstructorInvoker.Create(constructor).Invoke(location.Bucket, options, outbound);
        return new((IBucketClient)provider, new(), location.Prefix);
    }

    public Task PutAsync(string key, ObjectContent content, CancellationToken cancellation) => WriteAsync(key, content, true, cancellation);

    /// <summary>Writes an object that must not replace another. An equal object counts as the result of an earlier attempt.</summary>
    public async Task CreateAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        if (!await Requests.TryCreateAsync(mayReplace => WriteAsync(key, content, mayReplace, cancellation)).ConfigureAwait(false)
            && !await ReadAsync(key, content.MatchesAsync, cancellation).ConfigureAwait(false))
        {
            throw Requests.Fail($"write {key}", "Another object has that name.");
        }
    }

    public Task<byte[]> GetAsync(string key, CancellationToken cancellation) => ReadAsync(key, async (stream, token) =>
    {
        using var content = new MemoryStream();
        var block = new byte[64 << 10];
        while (await stream.ReadAsync(block, token).ConfigureAwait(false) is > 0 and var count)
        {
            var fits = content.Length + count <= IObjectStore.MaxDocumentBytes;
            content.Write(block, 0, fits ? count : throw new CorruptObjectException(key, "it is too large"));
        }

        return content.ToArray();
    }, cancellation);

    /// <summary>Passes a whole object to a function, which is called again after an outage.</summary>
    public async Task<T> ReadAsync<T>(string key, Func<Stream, CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        try
        {
            return await DownloadAsync(key, 0, null, read, cancellation).ConfigureAwait(false);
        }
        catch (IOException error) when (Requests.KindOf(error) == StoreFailure.BeyondEnd)
        {
            return await read(Stream.Null, cancellation).ConfigureAwait(false);
        }
    }

    public async Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation)
    {
        try
        {
            if (destination.IsEmpty
                || await DownloadAsync(key, position, destination.Length, FillAsync, cancellation).ConfigureAwait(false))
            {
                return;
            }
        }
        catch (IOException error) when (Requests.KindOf(error) == StoreFailure.BeyondEnd)
        {
            // The object ends before the position.
        }

        throw new CorruptObjectException(key, "it is truncated");

        async Task<bool> FillAsync(Stream stream, CancellationToken token) => destination.Length
            == await stream.ReadAtLeastAsync(destination, destination.Length, throwOnEndOfStream: false, token).ConfigureAwait(false);
    }

    /// <summary>Returns an object's size, or null if it does not exist.</summary>
    public async Task<long?> FindLengthAsync(string key, CancellationToken cancellation)
    {
        var lookup = Requests.GetAsync($"find {key}", 0, token => client.GetLengthAsync(root + key, token), cancellation);
        return await Requests.FindsAsync(lookup).ConfigureAwait(false) ? await lookup.ConfigureAwait(false) : null;
    }

    public async Task CopyAsync(string source, string target, long size, uint crc, CancellationToken cancellation)
    {
        var copy =
            Requests.GetAsync($"copy {source}", size, token => client.CopyAsync(root + source, root + target, crc, token), cancellation);
        if (!await RequireAsync(source, copy).ConfigureAwait(false)
            || await FindLengthAsync(target, cancellation).ConfigureAwait(false) != size)
        {
            throw new CorruptObjectException(source, "its size or checksum does not match");
        }
    }

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        Requests.FindsAsync(Requests.SendAsync($"delete {key}", 0, token => client.DeleteAsync(root + key, token), cancellation));

    public async Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation)
    {
        var page = await ListPageAsync(prefix, false, continuation, cancellation).ConfigureAwait(false);
        return new(page.Objects.ConvertAll(item => item.Key[root.Length..]), page.Continuation);
    }

    /// <summary>Lists the objects with a prefix, at any depth.</summary>
    public async IAsyncEnumerable<ListedObject> ListAllAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? continuation = null;
        do
        {
            (var objects, continuation) = await ListPageAsync(prefix, true, continuation, cancellation).ConfigureAwait(false);
            foreach (var item in objects)
            {
                yield return item with { Key = item.Key[root.Length..] };
            }
        }
        while (continuation is not null);
    }

    public void Dispose() => client.Dispose();

    private Task<(List<ListedObject> Objects, string? Continuation)> ListPageAsync(
        string prefix, bool isRecursive, string? continuation, CancellationToken cancellation) =>
        Requests.GetAsync("list files", 0, token => client.ListAsync(root + prefix, isRecursive, continuation, token), cancellation);

    private async Task WriteAsync(string key, ObjectContent content, bool mayReplace, CancellationToken cancellation)
    {
        var isVerified = await Requests.GetAsync(
            $"write {key}", content.Size, token => client.PutAsync(root + key, content, mayReplace, token), cancellation)
            .ConfigureAwait(false);
        if (!isVerified && !await ReadAsync(key, content.MatchesAsync, cancellation).ConfigureAwait(false))
        {
            throw Requests.Fail($"write {key}", "The stored object differs from the uploaded bytes.");
        }
    }

    private Task<T> DownloadAsync<T>(
        string key, long position, int? length, Func<Stream, CancellationToken, Task<T>> read, CancellationToken cancellation) =>
        RequireAsync(key, Requests.GetAsync($"read {key}", length ?? AssumedBytes, async token =>
        {
            using var stream = await client.OpenAsync(root + key, position, length, token).ConfigureAwait(false);
            return await read(stream, token).ConfigureAwait(false);
        }, cancellation));

    private async Task<T> RequireAsync<T>(string key, Task<T> request) => await Requests.FindsAsync(request).ConfigureAwait(false)
        ? await request.ConfigureAwait(false)
        : throw new ObjectNotFoundException(key);
}
