using System.Buffers.Binary;
using System.Net;
using System.Text.RegularExpressions;
using ActorBroker.Model;
using ActorBroker.S3;
using ActorBroker.Tiering.Stores;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.Tiering.S3;

/// <summary>Uploads an object with one presigned PUT that carries its CRC-32C.</summary>
/// <remarks>
/// The SDK's own upload hashes the payload with SHA-256, which costs more CPU than receiving the records did. A segment is at most
/// 2 GiB, so it needs no multipart upload, whose parts would stay behind after a crash.
/// </remarks>
internal sealed partial class S3Uploader(S3Connection connection, string bucket)
{
    private const string ChecksumHeader = "x-amz-checksum-crc32c";

    /// <summary>Larger uploads wait for 100 Continue, so that a rejection arrives as an error message and not as a reset.</summary>
    private const int ExpectContinueBytes = 1 << 20;

    /// <summary>S3 expects clients to retry throttling and server errors. The SDK's retries do not cover a presigned request.</summary>
    private const int MaxRetries = 4;

    private static readonly Backoff RetryBackoff = new(200, 1_600);
    private static readonly TimeSpan SignatureLifetime = TimeSpan.FromMinutes(15);

    private volatile bool sendsChecksum = connection.Options.SendChecksum;

    /// <summary>The rest of an error response can repeat the credentials of the request.</summary>
    [GeneratedRegex("(?<=<(Code|Message)>)[^<]{1,300}")]
    private static partial Regex ErrorFields { get; }

    public static string Format(uint crc)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, crc);
        return Convert.ToBase64String(bytes);
    }

    /// <returns>Whether the server confirmed the checksum.</returns>
    public async Task<bool> PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        var checksum = sendsChecksum ? Format(content.Crc) : null;
        for (var retries = 0; ; retries++)
        {
            using var response = await SendAsync(key, content, checksum, cancellation).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
            {
                if (checksum is null)
                {
                    sendsChecksum = false;
                }

                return response.Headers.TryGetValues(ChecksumHeader, out var confirmed) && confirmed.Contains(checksum);
            }

            var (status, body) = ((int)response.StatusCode, await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false));
            var fields = ErrorFields.Matches(body).Take(2).Select(static match => match.Value).ToList();
            var code = fields.FirstOrDefault();
            var isTransient = status is 429 or 500 or 502 or 503 or 504 || code is "RequestTimeout" or "IncompleteBody" or "ExpiredToken";
            if (checksum is not null && !isTransient && status is 400 or 501 && code is not ("BadDigest" or "XAmzContentChecksumMismatch"))
            {
                // Servers reject the header with many different errors. It was the cause if the upload succeeds without it.
                checksum = null;
            }
            else if (isTransient && retries < MaxRetries)
            {
                await Task.Delay(RetryBackoff.Delay(retries + 1), cancellation).ConfigureAwait(false);
            }
            else
            {
                throw new IOException($"HTTP {status} {string.Join(": ", fields)}{RegionAdvice(response)}");
            }
        }
    }

    private string RegionAdvice(HttpResponseMessage response) =>
        response.Headers.TryGetValues("x-amz-bucket-region", out var regions) && regions.First() is var region
        && region != connection.Options.Region
            ? $" Set the region to {region}."
            : "";

    private async Task<HttpResponseMessage> SendAsync(string key, ObjectContent content, string? checksum, CancellationToken cancellation)
    {
        var options = connection.Options;
        (string Name, string? Value)[] headers =
        [
            (ChecksumHeader, checksum),
            ("x-amz-server-side-encryption", options.Encryption),
            ("x-amz-server-side-encryption-aws-kms-key-id", options.KmsKeyId),
            ("x-amz-storage-class", options.StorageClass),
        ];
        var isPlain = options.Endpoint?.StartsWith("http:", StringComparison.OrdinalIgnoreCase) == true;
        var signing = new GetPreSignedUrlRequest
        {
            BucketName = bucket,
            Key = key,
            Verb = HttpVerb.PUT,
            Protocol = isPlain ? Amazon.S3.Protocol.HTTP : Amazon.S3.Protocol.HTTPS,
            Expires = DateTime.UtcNow + SignatureLifetime,
        };
        using var request = new HttpRequestMessage { Method = HttpMethod.Put, Content = new UploadBody(content) };
        foreach (var (name, value) in headers.Where(static header => header.Value is not null))
        {
            signing.Headers[name] = value;
            request.Headers.Add(name, value);
        }

        request.RequestUri = new(await connection.Client.GetPreSignedURLAsync(signing).WaitAsync(cancellation).ConfigureAwait(false));
        request.Headers.ExpectContinue = content.Size > ExpectContinueBytes;
        return await connection.Http.SendAsync(request, cancellation).ConfigureAwait(false);
    }

    private sealed class UploadBody(ObjectContent content) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            foreach (var block in content.ReadBlocks())
            {
                // Yielding keeps the disk reads off the socket's thread, and lets queued requests run between blocks.
                await stream.WriteAsync(block, cancellationToken).AsTask().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = content.Size;
            return true;
        }
    }
}
