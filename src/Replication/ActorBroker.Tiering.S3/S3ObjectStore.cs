using System.Net;
using ActorBroker.Model.Options;
using ActorBroker.S3;
using ActorBroker.Tiering.Stores;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.Tiering.S3;

/// <summary>Stores objects in Amazon S3 or a compatible server. <see cref="ObjectStores"/> creates it by name.</summary>
internal sealed class S3ObjectStore : IObjectStore
{
    private const int MaxRetries = 2;

    private readonly BucketLocation location;
    private readonly S3Connection connection;
    private readonly AmazonS3Client client;
    private readonly S3Uploader uploader;

    public S3ObjectStore(BucketLocation location, S3Options options)
    {
        this.location = location;
        connection = new(options, new() { Proxy = HttpClient.DefaultProxy }, static config => config.MaxErrorRetry = MaxRetries);
        (client, uploader) = (connection.Client, new S3Uploader(connection, location.Bucket));
    }

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        if (!await uploader.PutAsync(location.Prefix + key, content, cancellation).ConfigureAwait(false))
        {
            using var stored = await OpenWholeAsync(key, cancellation).ConfigureAwait(false);
            if (!await content.MatchesAsync(stored?.ResponseStream ?? Stream.Null, cancellation).ConfigureAwait(false))
            {
                throw new IOException("The stored object differs from the uploaded bytes.");
            }
        }
    }

    public async Task<byte[]> GetAsync(string key, CancellationToken cancellation)
    {
        using var response = await OpenWholeAsync(key, cancellation).ConfigureAwait(false);
        using var content = new StreamContent(response?.ResponseStream ?? Stream.Null);
        await content.LoadIntoBufferAsync(IObjectStore.MaxDocumentBytes, cancellation).ConfigureAwait(false);
        return await content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
    }

    public async Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation)
    {
        using var response = await OpenAsync(key, new(position, position + destination.Length - 1), cancellation).ConfigureAwait(false);
        var count = await response.ResponseStream
            .ReadAtLeastAsync(destination, destination.Length, throwOnEndOfStream: false, cancellation).ConfigureAwait(false);
        if (count < destination.Length)
        {
            throw new CorruptObjectException(key, "it is truncated");
        }
    }

    public async Task CopyAsync(string source, string target, long size, uint crc, CancellationToken cancellation)
    {
        var request = new CopyObjectRequest
        {
            SourceBucket = location.Bucket,
            SourceKey = location.Prefix + source,
            DestinationBucket = location.Bucket,
            DestinationKey = location.Prefix + target,
            ServerSideEncryptionMethod = connection.Encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = connection.Options.KmsKeyId,
            StorageClass = connection.StorageClass,
        };
        var copy = await TranslateAsync(source, client.CopyObjectAsync(request, cancellation)).ConfigureAwait(false);
        var stored = await client.GetObjectMetadataAsync(location.Bucket, location.Prefix + target, cancellation).ConfigureAwait(false);
        if (stored.ContentLength != size || (copy.ChecksumCRC32C is { Length: > 0 } reported && reported != S3Uploader.Format(crc)))
        {
            throw new CorruptObjectException(source, "its size or checksum does not match");
        }
    }

    public async Task DeleteAsync(string key, CancellationToken cancellation)
    {
        try
        {
            await client.DeleteObjectAsync(location.Bucket, location.Prefix + key, cancellation).ConfigureAwait(false);
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            // Some compatible servers report a missing object.
        }
    }

    public async Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation)
    {
        var page = await client.ListObjectsV2Async(
            new() { BucketName = location.Bucket, Prefix = location.Prefix + prefix, Delimiter = "/", ContinuationToken = continuation },
            cancellation).ConfigureAwait(false);
        var keys = (page.S3Objects ?? []).Select(static entry => entry.Key).Concat(page.CommonPrefixes ?? []);
        return new([.. keys.Select(key => key[location.Prefix.Length..])], page.IsTruncated == true ? page.NextContinuationToken : null);
    }

    public void Dispose() => connection.Dispose();

    private static async Task<T> TranslateAsync<T>(string key, Task<T> request)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            throw new ObjectNotFoundException(key);
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            throw new CorruptObjectException(key, "it is truncated");
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "InvalidObjectState")
        {
            throw new IOException(
                "The object is in an archive storage class. Restore it, and remove the lifecycle rule that archives this prefix.", error);
        }
    }

    /// <returns>Null if the object is empty.</returns>
    private async Task<GetObjectResponse?> OpenWholeAsync(string key, CancellationToken cancellation)
    {
        try
        {
            var request = S3Connection.WholeObject(location.Bucket, location.Prefix + key);
            return await TranslateAsync(key, client.GetObjectAsync(request, cancellation)).ConfigureAwait(false);
        }
        catch (CorruptObjectException)
        {
            return null;
        }
    }

    private Task<GetObjectResponse> OpenAsync(string key, ByteRange range, CancellationToken cancellation) => TranslateAsync(
        key, client.GetObjectAsync(new() { BucketName = location.Bucket, Key = location.Prefix + key, ByteRange = range }, cancellation));
}
