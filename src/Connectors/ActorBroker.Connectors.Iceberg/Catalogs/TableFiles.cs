using System.Net;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Storage.S3;
using ActorBroker.Model;
using ActorBroker.S3;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.Connectors.Iceberg.Catalogs;

/// <summary>Reads and writes whole files of a table, in S3 or in a directory that the operator allows.</summary>
internal sealed class TableFiles(TableStorage storage, IReadOnlyDictionary<string, string> config)
{
    private const int MaxAttempts = 5;
    private const int MaxFileBytes = 512 << 20;
    private const long MinBytesPerSecond = 1 << 20;

    public static bool IsSupported(string location) =>
        location.Split(':')[0] is "s3" or "s3a" or "s3n" or "file" || location.StartsWith('/');

    public async Task WriteAsync(string location, List<byte[]> content, CancellationToken cancellationToken)
    {
        if (LocalPath(location) is { } path)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await using var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write);
            content.ForEach(segment => file.Write(segment));
            file.Flush(flushToDisk: true);
            return;
        }

        var size = content.Sum(static segment => segment.LongLength);
        await CallAsync("write", location, size, (s3, bucket, key, token) => s3.Client.PutObjectAsync(new()
        {
            BucketName = bucket,
            Key = key,
            InputStream = new SegmentStream(content),
            UseChunkEncoding = false,
            CannedACL = config.GetValueOrDefault("s3.acl") is { Length: > 0 } acl ? new(acl) : null,
            ServerSideEncryptionMethod = s3.Encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = s3.Options.KmsKeyId,
            StorageClass = s3.StorageClass,

            // The signature covers the content.
            DisableDefaultChecksumValidation = true,
        }, token), cancellationToken);
    }

    public Task<byte[]> ReadAsync(string location, CancellationToken cancellationToken) => LocalPath(location) is { } path
        ? File.ReadAllBytesAsync(path, cancellationToken)
        : CallAsync("read", location, 64 << 20, static async (s3, bucket, key, token) =>
        {
            using var response = await s3.Client.GetObjectAsync(S3Connection.WholeObject(bucket, key), token);
            var content = new byte[response.ContentLength <= MaxFileBytes ? response.ContentLength
                : throw new InvalidDataException("It is too large.")];
            await response.ResponseStream.ReadExactlyAsync(content, token);
            return content;
        }, cancellationToken);

    public async Task<byte[]> ReadAsync(string location, long position, int length, CancellationToken cancellationToken)
    {
        var content = new byte[length];
        if (LocalPath(location) is { } path)
        {
            await using var file = File.OpenRead(path);
            file.Position = position;
            await file.ReadExactlyAsync(content, cancellationToken);
            return content;
        }

        return await CallAsync("read", location, length, async (s3, bucket, key, token) =>
        {
            using var response = await s3.Client.GetObjectAsync(
                new() { BucketName = bucket, Key = key, ByteRange = new(position, position + length - 1) }, token);
            await response.ResponseStream.ReadExactlyAsync(content, token);
            return content;
        }, cancellationToken);
    }

    public static bool IsMissing(IOException error) =>
        error is FileNotFoundException || error.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.NotFound };

    /// <summary>Returns the location of the last written file with a suffix, or null.</summary>
    /// <param name="directory">A location that ends with a slash.</param>
    public async Task<string?> FindNewestAsync(string directory, string suffix, CancellationToken cancellationToken)
    {
        if (LocalPath(directory) is { } path)
        {
            var files = new DirectoryInfo(path).EnumerateFiles("*" + suffix);
            return files.MaxBy(static file => (file.LastWriteTimeUtc, file.Name)) is { } last ? directory + last.Name : null;
        }

        S3Object? newest = null;
        ListObjectsV2Response? page = null;
        do
        {
            page = await CallAsync("list", directory, 0, (s3, bucket, key, token) => s3.Client.ListObjectsV2Async(
                new() { BucketName = bucket, Prefix = key, Delimiter = "/", ContinuationToken = page?.NextContinuationToken }, token),
                cancellationToken);
            foreach (var item in (page.S3Objects ?? []).Where(item => item.Key.EndsWith(suffix, StringComparison.Ordinal)))
            {
                newest = item.LastModified < newest?.LastModified ? newest : item;
            }
        }
        while (page.IsTruncated == true);

        return newest is null ? null : directory + newest.Key[(newest.Key.LastIndexOf('/') + 1)..];
    }

    /// <summary>Deletes files that no snapshot needs. A failure leaves the rest, and is logged.</summary>
    public async Task TryDeleteAsync(IEnumerable<string> locations, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var location in locations)
            {
                if (LocalPath(location) is { } path)
                {
                    File.Delete(path);
                    continue;
                }

                await CallAsync("delete", location, 0, static (s3, bucket, key, token) =>
                    s3.Client.DeleteObjectAsync(new DeleteObjectRequest { BucketName = bucket, Key = key }, token), cancellationToken);
            }
        }
        catch (Exception error) when (error is IOException or RetriableConnectException or UnauthorizedAccessException)
        {
            IcebergTrace.CleanUpFailed(storage.Context.Logger, error.Message);
        }
    }

    private string? LocalPath(string location) => !IsSupported(location)
        ? throw new NotSupportedException($"The location {location} is not supported. The sink writes to s3:// and file: locations.")
        : location.StartsWith('s') ? null
        : storage.Context.ResolvePath(
            "iceberg.catalog.warehouse", "/" + location[(location[0] == '/' ? 0 : "file:".Length)..].TrimStart('/'));

    private async Task<T> CallAsync<T>(
        string action, string location, long bytes, Func<S3Connection, string, string, CancellationToken, Task<T>> call,
        CancellationToken cancellationToken)
    {
        var (connection, parts) = (storage.Connect(config), location.Split('/', 4));
        for (var attempt = 1; ; attempt++)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(storage.Options.RequestTimeout + TimeSpan.FromSeconds(bytes / MinBytesPerSecond));
            try
            {
                return await call(connection, parts[2], parts[3], timeout.Token);
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                var message =
                    $"Failed to {action} {location}: {(timeout.IsCancellationRequested ? "The request timed out." : error.Message)}";
                if (!S3Store.IsTransient(error) || attempt == MaxAttempts)
                {
                    throw S3Store.IsTransient(error) ? new RetriableConnectException(message, error) : new IOException(message, error);
                }
            }

            await Task.Delay(new Backoff(200, 5000).Delay(attempt), cancellationToken);
        }
    }

    /// <summary>Reads a file's parts without copying them into one array.</summary>
    private sealed class SegmentStream(List<byte[]> segments) : Stream
    {
        private int index;
        private long start;

        public override bool CanRead => true;

        public override bool CanSeek => true;

        public override bool CanWrite => false;

        public override long Length { get; } = segments.Sum(static segment => segment.LongLength);

        public override long Position { get; set; }

        public override int Read(Span<byte> buffer)
        {
            var total = 0;
            for ((index, start) = Position < start ? (0, 0) : (index, start); total < buffer.Length && Position < Length;)
            {
                if (Position - start >= segments[index].Length)
                {
                    start += segments[index++].Length;
                    continue;
                }

                var rest = segments[index].AsSpan((int)(Position - start));
                var count = Math.Min(rest.Length, buffer.Length - total);
                rest[..count].CopyTo(buffer[total..]);
                (total, Position) = (total + count, Position + count);
            }

            return total;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(Read(buffer.Span));

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            Task.FromResult(Read(buffer, offset, count));

        public override long Seek(long offset, SeekOrigin origin) =>
            Position = offset + origin switch { SeekOrigin.Begin => 0, SeekOrigin.Current => Position, _ => Length };

        public override void Flush()
        {
        }

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
