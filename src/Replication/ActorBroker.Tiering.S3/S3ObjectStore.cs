using System.Net;
using ActorBroker.Model.Options;
using ActorBroker.Tiering.Stores;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.Tiering.S3;

/// <summary>Stores objects in Amazon S3 or a compatible server. <see cref="ObjectStores"/> creates it by name.</summary>
internal sealed class S3ObjectStore : IObjectStore
{
    private const int MaxRetries = 2;

    private readonly S3StoreOptions options;
    private readonly AmazonS3Client client;
    private readonly S3Uploader uploader;

    public S3ObjectStore(S3StoreOptions options)
    {
        this.options = options;

        // Without an explicit region and mode, the SDK queries the instance metadata service.
        var config = options.Endpoint is null
            ? new AmazonS3Config { RegionEndpoint = RegionEndpoint.GetBySystemName(options.Region) }
            : new AmazonS3Config { ServiceURL = options.Endpoint.AbsoluteUri, AuthenticationRegion = options.Region };
        config.DefaultConfigurationMode = DefaultConfigurationMode.Standard;
        config.ForcePathStyle = options.Endpoint is not null && options.PathStyle;
        config.MaxErrorRetry = MaxRetries;
        config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        client = options is { AccessKey: { } id, SecretKey: { } secret }
            ? new(new BasicAWSCredentials(id.Value, secret.Value), config)
            : new(config);
        uploader = new S3Uploader(client, options);
    }

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        if (!await uploader.PutAsync(options.Prefix + key, content, cancellation).ConfigureAwait(false))
        {
            // Without a range, the SDK also computes an MD5 in managed code, which costs far more than the CRC-32C.
            var whole = content.Size > 0 ? new ByteRange("bytes=0-") : null;
            using var stored = await OpenAsync(key, whole, cancellation).ConfigureAwait(false);
            if (!await content.MatchesAsync(stored.ResponseStream, cancellation).ConfigureAwait(false))
            {
                throw new IOException("The stored object differs from the uploaded bytes.");
            }
        }
    }

    public async Task<byte[]> GetAsync(string key, CancellationToken cancellation)
    {
        using var response = await OpenAsync(key, null, cancellation).ConfigureAwait(false);
        using var content = new StreamContent(response.ResponseStream);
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
        var copy = await TranslateAsync(source, client.CopyObjectAsync(
            options.Bucket, options.Prefix + source, options.Bucket, options.Prefix + target, cancellation)).ConfigureAwait(false);
        var stored = await client.GetObjectMetadataAsync(options.Bucket, options.Prefix + target, cancellation).ConfigureAwait(false);
        if (stored.ContentLength != size || (copy.ChecksumCRC32C is { Length: > 0 } reported && reported != S3Uploader.Format(crc)))
        {
            throw new CorruptObjectException(source, "its size or checksum does not match");
        }
    }

    public async Task DeleteAsync(string key, CancellationToken cancellation)
    {
        try
        {
            await client.DeleteObjectAsync(options.Bucket, options.Prefix + key, cancellation).ConfigureAwait(false);
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            // Some compatible servers report a missing object.
        }
    }

    public async Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation)
    {
        var page = await client.ListObjectsV2Async(
            new() { BucketName = options.Bucket, Prefix = options.Prefix + prefix, Delimiter = "/", ContinuationToken = continuation },
            cancellation).ConfigureAwait(false);
        var keys = (page.S3Objects ?? []).Select(static entry => entry.Key).Concat(page.CommonPrefixes ?? []);
        return new([.. keys.Select(key => key[options.Prefix.Length..])], page.IsTruncated == true ? page.NextContinuationToken : null);
    }

    public void Dispose()
    {
        uploader.Dispose();
        client.Dispose();
    }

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
    }

    private Task<GetObjectResponse> OpenAsync(string key, ByteRange? range, CancellationToken cancellation) => TranslateAsync(
        key, client.GetObjectAsync(new() { BucketName = options.Bucket, Key = options.Prefix + key, ByteRange = range }, cancellation));
}
