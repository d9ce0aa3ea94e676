using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Writing;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Network.Outbound;
using ActorBroker.S3;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Storage.S3;

/// <summary>Stages a file as a multipart upload, and publishes it by completing the upload.</summary>
internal sealed class S3Store : IStagingStore
{
    private readonly S3SinkOptions options;
    private readonly FileLayout layout;
    private readonly ILogger logger;
    private readonly S3Connection connection;
    private readonly AmazonS3Client client;
    private volatile bool supportsConditions = true;

    public S3Store(S3SinkOptions options, S3Options clientOptions, FileLayout layout, OutboundHttp outbound, ILogger logger)
    {
        (this.options, this.layout, this.logger) = (options, layout, logger);
        var login = options.ProxyUser == "" ? null : new NetworkCredential(options.ProxyUser, options.ProxyPassword);
        var proxy = options.ProxyUrl == "" ? outbound.Proxy : new WebProxy(options.ProxyUrl) { Credentials = login };
        connection = new(clientOptions, outbound with { Proxy = proxy }, config =>
        {
            (config.ForcePathStyle, config.UseAccelerateEndpoint) = (options.PathStyle && !options.Accelerate, options.Accelerate);
            config.MaxErrorRetry = 0;
        });
        client = connection.Client;
    }

    private ServerSideEncryptionMethod? Encryption => connection.Encryption;

    private S3CannedACL? Acl => options.Acl == "" ? null : new(options.Acl);

    private string? KmsKey => connection.Options.KmsKeyId;

    public async Task<StagedFile> BeginAsync(SinkPartition partition, string path, CancellationToken cancellationToken)
    {
        var request = new InitiateMultipartUploadRequest
        {
            BucketName = options.Bucket,
            Key = path,
            CannedACL = Acl,
            ServerSideEncryptionMethod = Encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = KmsKey,
            StorageClass = connection.StorageClass,
        };
        var upload = await CallAsync("start an upload", token => client.InitiateMultipartUploadAsync(request, token), cancellationToken);
        return new(path, upload.UploadId, 0, []);
    }

    public async Task<StagedFile> UploadAsync(StagedFile file, ArraySegment<byte> part, CancellationToken cancellationToken)
    {
        // An empty file has one empty part, however often it is uploaded.
        var earlier = file.Length == 0 ? [] : file.Parts;
        var response = await CallAsync("upload a part", token => client.UploadPartAsync(new()
        {
            BucketName = options.Bucket,
            Key = file.Path,
            UploadId = file.Id,
            PartNumber = earlier.Length + 1,
            InputStream = new MemoryStream(part.Array!, part.Offset, part.Count, writable: false),
            UseChunkEncoding = false,

            // The signature covers the content. The SDK would compare its MD5 with the ETag, which encryption changes.
            DisableDefaultChecksumValidation = true,
            MD5Digest = Digest(part),
        }, token), cancellationToken);
        return file with { Length = file.Length + part.Count, Parts = [.. earlier, response.ETag.Trim('"')] };
    }

    public Task<bool> PublishAsync(StagedFile file, CancellationToken cancellationToken) =>
        CompleteAsync(file, mayReplace: !options.KeepsObjects, cancellationToken);

    public async Task<ExistingFile> CompareAsync(string path, ReadOnlyMemory<byte>? content, CancellationToken cancellationToken)
    {
        long? length = null;
        try
        {
            length = options.KeepsObjects ? await LengthAsync(path, cancellationToken) : null;
            return length is null ? ExistingFile.None
                : content is { } bytes && bytes.Length == length && await HasContentAsync(path, bytes, cancellationToken)
                    ? ExistingFile.Identical
                    : ExistingFile.Different;
        }
        catch (IOException error) when (error.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.Forbidden })
        {
            // The keys can only write, or the object is archived. The conditional completion still protects an object.
            return length is null ? ExistingFile.None : ExistingFile.Different;
        }
    }

    public Task DiscardAsync(StagedFile file, CancellationToken cancellationToken) => UnlessMissingAsync(CallAsync(
        "abort an upload", token => client.AbortMultipartUploadAsync(options.Bucket, file.Path, file.Id, token), cancellationToken));

    public async Task<List<StagedFile>> ListStagedAsync(SinkPartition partition, CancellationToken cancellationToken)
    {
        var prefix = layout.Root == "" ? null : layout.Root + "/";
        var request = new ListMultipartUploadsRequest { BucketName = options.Bucket, Prefix = prefix };
        var staged = new List<StagedFile>();
        try
        {
            ListMultipartUploadsResponse page;
            do
            {
                page = await CallAsync("list uploads", token => client.ListMultipartUploadsAsync(request, token), cancellationToken);
                staged.AddRange(
                    from upload in page.MultipartUploads ?? []
                    where layout.HasOwnExtension(upload.Key)
                    where layout.ParseName(StoragePath.FileName(upload.Key), partition.Topic)?.Partition == partition
                    select new StagedFile(upload.Key, upload.UploadId, 0, []));
                (request.KeyMarker, request.UploadIdMarker) = (page.NextKeyMarker, page.NextUploadIdMarker);
            }
            while (page.IsTruncated == true);
        }
        catch (IOException error) when (error.InnerException is AmazonS3Exception { ErrorCode: "AccessDenied" or "NotImplemented" })
        {
            StorageSinkTrace.CleanUpFailed(logger, partition, error.Message);
        }

        return staged;
    }

    /// <summary>Object names have only a first offset.</summary>
    public Task<Dictionary<SinkPartition, long>> FindEndOffsetsAsync(string topic, CancellationToken cancellationToken) =>
        Task.FromResult(new Dictionary<SinkPartition, long>());

    public async IAsyncEnumerable<string> ListPublishedAsync(string directory, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { BucketName = options.Bucket, Prefix = directory == "" ? null : directory + "/" };
        ListObjectsV2Response page;
        do
        {
            page = await CallAsync("list files", token => client.ListObjectsV2Async(request, token), cancellationToken);
            foreach (var file in page.S3Objects ?? [])
            {
                yield return file.Key;
            }

            request.ContinuationToken = page.NextContinuationToken;
        }
        while (page.IsTruncated == true);
    }

    /// <summary>Copies through the worker, because CopyObject is limited to 5 GiB and not all servers have it.</summary>
    public async Task MoveAsync(string path, string destination, CancellationToken cancellationToken)
    {
        var lookup = CallAsync($"find {path}", token => client.GetObjectMetadataAsync(options.Bucket, path, token), cancellationToken);
        if ((await UnlessMissingAsync(lookup))?.ContentLength is not { } length)
        {
            return;
        }

        var copy = await BeginAsync(default, destination, cancellationToken);
        var buffer = new byte[Math.Min(length, Math.Max(FileLayout.MinPartBytes, length / 9_000))];
        do
        {
            var part = new ArraySegment<byte>(buffer, 0, (int)Math.Min(buffer.Length, length - copy.Length));
            var request = new GetObjectRequest
            {
                BucketName = options.Bucket,
                Key = path,
                ByteRange = length == 0 ? null : new ByteRange(copy.Length, copy.Length + part.Count - 1),
            };
            await CallAsync($"read {path}", async token =>
            {
                using var response = await client.GetObjectAsync(request, token);
                await response.ResponseStream.ReadExactlyAsync(part, token);
                return true;
            }, cancellationToken);
            copy = await UploadAsync(copy, part, cancellationToken);
        }
        while (copy.Length < length);

        // An interrupted move may have written the destination already.
        if (!await CompleteAsync(copy, mayReplace: true, cancellationToken))
        {
            throw new IOException($"Failed to copy {path} to {destination}: the upload was deleted.");
        }

        await CallAsync($"delete {path}", token => client.DeleteObjectAsync(options.Bucket, path, token), cancellationToken);
    }

    public Task WriteManifestAsync(string name, byte[] content, CancellationToken cancellationToken) =>
        CallAsync("write a manifest", token => client.PutObjectAsync(new()
        {
            BucketName = options.Bucket,
            Key = ManifestKey(name),
            InputStream = new MemoryStream(content),
            UseChunkEncoding = false,
            DisableDefaultChecksumValidation = true,
            MD5Digest = Digest(content),
            CannedACL = Acl,
            ServerSideEncryptionMethod = Encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = KmsKey,
        }, token), cancellationToken);

    public async Task<byte[]> ReadManifestAsync(string name, CancellationToken cancellationToken) =>
        await UnlessMissingAsync(CallAsync($"read {ManifestKey(name)}", async token =>
        {
            using var response = await client.GetObjectAsync(S3Connection.WholeObject(options.Bucket, ManifestKey(name)), token);
            using var content = new StreamContent(response.ResponseStream);
            await content.LoadIntoBufferAsync(IStagingStore.MaxResponseBytes, token);
            return await content.ReadAsByteArrayAsync(token);
        }, cancellationToken)) ?? throw new FileNotFoundException($"{ManifestKey(name)} is missing from bucket {options.Bucket}.");

    public Task DeleteManifestAsync(string name, CancellationToken cancellationToken) =>
        CallAsync("delete a manifest", token => client.DeleteObjectAsync(options.Bucket, ManifestKey(name), token), cancellationToken);

    public void Dispose() => connection.Dispose();

    public static bool IsTransient(Exception error) => error switch
    {
        // A completion can fail after its 200 has been sent.
        AmazonServiceException { ErrorCode: "RequestTimeout" or "InternalError" or "SlowDown" or "OperationAborted" } => true,
        AmazonServiceException { ErrorCode: "ConditionalRequestConflict" or "IDPCommunicationError" or "Throttling" } => true,
        AmazonServiceException { StatusCode: >= HttpStatusCode.Moved } failed =>
            (int)failed.StatusCode is 408 or 429 or (>= 500 and not 501),
        HttpRequestException { InnerException: System.Security.Authentication.AuthenticationException or UnauthorizedAccessException } =>
            false,
        HttpRequestException or IOException or SocketException or TimeoutException or OperationCanceledException => true,
        _ => error.InnerException is { } cause && IsTransient(cause),
    };

    private static async Task<T?> UnlessMissingAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (IOException error) when (error.InnerException is AmazonS3Exception
            and ({ StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" } or { ErrorCode: "InvalidPart" }))
        {
            return default;
        }
    }

    private async Task<bool> CompleteAsync(StagedFile file, bool mayReplace, CancellationToken cancellationToken)
    {
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = options.Bucket,
            Key = file.Path,
            UploadId = file.Id,
            PartETags = [.. file.Parts.Select(static (tag, index) => new PartETag(index + 1, $"\"{tag}\""))],
            IfNoneMatch = !mayReplace && supportsConditions ? "*" : null,
        };
        try
        {
            var completion = CallAsync(
                "complete an upload", token => client.CompleteMultipartUploadAsync(request, token), cancellationToken);
            if (await UnlessMissingAsync(completion) is not null)
            {
                return true;
            }
        }
        catch (IOException error) when (request.IfNoneMatch is not null
            && error.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.NotImplemented or HttpStatusCode.BadRequest })
        {
            // The condition was the cause if the request succeeds without it. The name was free when the upload started.
            var isPublished = await CompleteAsync(file, mayReplace: true, cancellationToken);
            supportsConditions = false;
            return isPublished;
        }
        catch (IOException error) when (error.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.PreconditionFailed })
        {
            // If the upload no longer exists, an earlier attempt has completed it.
            var parts = CallAsync(
                $"check why {file.Path} exists",
                token => client.ListPartsAsync(options.Bucket, file.Path, file.Id, token), cancellationToken);
            if (await UnlessMissingAsync(parts) is { Parts.Count: > 0 })
            {
                throw new IOException(
                    $"Failed to publish {file.Path} in bucket {options.Bucket}: another object has that name. Stop any other connector "
                    + "that writes there, move the object away, and restart the task.", error);
            }
        }

        return await LengthAsync(file.Path, cancellationToken) == file.Length;
    }

    private async Task<long?> LengthAsync(string path, CancellationToken cancellationToken) => (await UnlessMissingAsync(
        CallAsync("find a file", token => client.GetObjectMetadataAsync(options.Bucket, path, token), cancellationToken)))?.ContentLength;

    private async Task<bool> HasContentAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        content.IsEmpty || await CallAsync($"read {path}", async token =>
        {
            using var response = await client.GetObjectAsync(S3Connection.WholeObject(options.Bucket, path), token);
            var stored = await SHA256.HashDataAsync(response.ResponseStream, token);
            return stored.SequenceEqual(SHA256.HashData(content.Span));
        }, cancellationToken);

    private string? Digest(ReadOnlySpan<byte> content) => options.SendDigest ? Convert.ToBase64String(MD5.HashData(content)) : null;

    private string ManifestKey(string name) => StoragePath.Join(layout.Root, "_commits", name);

    /// <summary>Retries here, because the SDK's own backoff is not configurable.</summary>
    private async Task<T> CallAsync<T>(string action, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var attempt = 0; ; attempt++)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(options.RequestTimeout);
            try
            {
                return await call(timeout.Token);
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                var reason = timeout.IsCancellationRequested ? "No response within store.request.timeout.ms." : error.Message;
                var message = $"Failed to {action} in bucket {options.Bucket}: {reason}";
                if (!IsTransient(error))
                {
                    throw new IOException(message, error);
                }

                if (attempt == options.Retries)
                {
                    throw new RetriableConnectException(message, error) { RetryAfter = options.RetryBackoff };
                }
            }

            var firstMs = (long)options.RequestBackoff.TotalMilliseconds;
            await Task.Delay(new Backoff(firstMs, 32 * firstMs).Delay(attempt + 1), cancellationToken);
        }
    }
}
