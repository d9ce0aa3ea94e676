using System.Buffers.Binary;
using System.Net;
using System.Text.RegularExpressions;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Tiering.Stores;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.Tiering.S3;

/// <summary>Uploads an object with one presigned PUT that carries its CRC-32C.</summary>
/// <remarks>
/// The SDK's own upload hashes the payload with SHA-256, which costs more CPU than receiving the records did. A segment is at most
/// 2 GiB, so it needs no multipart upload, whose parts would stay behind after a crash.
/// </remarks>
internal sealed partial class S3Uploader(AmazonS3Client signer, S3StoreOptions options) : IDisposable
{
    private const string ChecksumHeader = "x-amz-checksum-crc32c";

    /// <summary>Larger uploads wait for 100 Continue, so that a rejection arrives as an error message and not as a reset.</summary>
    private const int ExpectContinueBytes = 1 << 20;

    /// <summary>S3 expects clients to retry throttling and server errors. The SDK's retries do not cover a presigned request.</summary>
    private const int MaxRetries = 4;

    private static readonly Backoff RetryBackoff = new(200, 1_600);
    private static readonly TimeSpan SignatureLifetime = TimeSpan.FromMinutes(15);

    private readonly HttpClient http = new(
        new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(1) })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = 64 << 10,
    };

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
        var checksum = Format(content.Crc);
        var url = await signer.GetPreSignedURLAsync(new GetPreSignedUrlRequest
        {
            BucketName = options.Bucket,
            Key = key,
            Verb = HttpVerb.PUT,
            Protocol = options.Endpoint?.Scheme == Uri.UriSchemeHttp ? Amazon.S3.Protocol.HTTP : Amazon.S3.Protocol.HTTPS,
            Expires = DateTime.UtcNow + SignatureLifetime,
            Headers = { [ChecksumHeader] = checksum },
        }).WaitAsync(cancellation).ConfigureAwait(false);

        for (var retries = 0; ; retries++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, url) { Content = new UploadBody(content) };
            request.Headers.Add(ChecksumHeader, checksum);
            request.Headers.ExpectContinue = content.Size > ExpectContinueBytes;
            using var response = await http.SendAsync(request, cancellation).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
            {
                return response.Headers.TryGetValues(ChecksumHeader, out var confirmed) && confirmed.Contains(checksum);
            }

            if (retries == MaxRetries || (int)response.StatusCode is not (429 or 500 or 502 or 503 or 504))
            {
                var body = await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
                throw new IOException($"HTTP {(int)response.StatusCode} {string.Join(": ", ErrorFields.Matches(body).Take(2))}");
            }

            await Task.Delay(RetryBackoff.Delay(retries + 1), cancellation).ConfigureAwait(false);
        }
    }

    public void Dispose() => http.Dispose();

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
