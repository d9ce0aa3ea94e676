using System.Collections.Concurrent;
using System.Collections.Specialized;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Web;

namespace ActorBroker.Harness.Servers;

/// <param name="Target">The path and the query.</param>
public sealed record S3Call(string Method, string Target, IReadOnlyDictionary<string, string> Headers, byte[] Body)
{
    public string Key => Uri.UnescapeDataString(Target.Split('?')[0]).Split('/', 3).ElementAtOrDefault(2) ?? "";

    public NameValueCollection Query => HttpUtility.ParseQueryString(Target.Split('?', 2).ElementAtOrDefault(1) ?? "");

    /// <summary>Gets the parameters of a call to STS.</summary>
    public NameValueCollection Form => HttpUtility.ParseQueryString(Encoding.UTF8.GetString(Body));

    public bool IsSts => Target == "/";

    public string? AccessKey => (Query["X-Amz-Credential"] ?? this["Authorization"]?.Split("Credential=")[1])?.Split('/')[0];

    public string? SessionToken => Query["X-Amz-Security-Token"] ?? this["X-Amz-Security-Token"];

    public string? this[string header] => Headers.GetValueOrDefault(header);
}

public sealed record S3Reply(int Status, byte[] Body, params string[] Headers)
{
    public static S3Reply Xml(string text) => new(200, Encoding.UTF8.GetBytes(text));

    public static S3Reply Error(int status, string code) =>
        Xml($"<Error><Code>{code}</Code><Message>{code}</Message></Error>") with { Status = status };

    public static S3Reply Redirect(string url, int status = 307) => new(status, [], $"Location: {url}");
}

/// <summary>
/// One bucket and an STS in memory, for the behaviour that SeaweedFS does not have. It checks no signatures. As with KMS, an ETag is
/// not an MD5.
/// </summary>
public sealed class ScriptedS3 : IDisposable
{
    private const string ETag = "ETag: \"0123456789abcdef0123456789abcdef\"";

    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<string, byte[]> uploads = new();
    private readonly X509Certificate2? certificate;
    private int sessions;

    /// <param name="certificate">Null for plain HTTP.</param>
    public ScriptedS3(X509Certificate2? certificate = null)
    {
        this.certificate = certificate;
        listener.Start();
        Url = $"{(certificate is null ? "http" : "https")}://{listener.LocalEndpoint}";
        _ = AcceptAsync();
    }

    public string Url { get; }

    public ConcurrentDictionary<string, byte[]> Objects { get; } = new();

    public ConcurrentQueue<S3Call> Calls { get; } = new();

    /// <summary>Gets or sets what sees each call first. It returns null for the normal response.</summary>
    public Func<S3Call, S3Reply?> Script { get; set; } = static _ => null;

    /// <summary>Gets or sets how long a session is valid. The Nth has the key <c>role-N</c> and the token <c>session-N</c>.</summary>
    public TimeSpan SessionLifetime { get; set; } = TimeSpan.FromHours(1);

    public void Dispose() => listener.Dispose();

    private static async Task<string> ReadLineAsync(Stream stream)
    {
        var (line, next) = (new StringBuilder(), new byte[1]);
        do
        {
            await stream.ReadExactlyAsync(next);
            line.Append((char)next[0]);
        }
        while (next[0] != '\n');
        return line.ToString().TrimEnd();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ServeAsync(await listener.AcceptSocketAsync());
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var plain = new NetworkStream(socket, ownsSocket: true);
        await using var tls = certificate is null ? null : new SslStream(plain);
        var stream = tls ?? (Stream)plain;
        try
        {
            await (tls?.AuthenticateAsServerAsync(certificate!) ?? Task.CompletedTask);
            var start = (await ReadLineAsync(stream)).Split(' ');
            var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
            while ((await ReadLineAsync(stream)).Split(": ", 2) is [var name, var value])
            {
                headers[name] = value;
            }

            await stream.WriteAsync(headers.ContainsKey("Expect") ? "HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray() : []);
            var body = new byte[int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture)];
            await stream.ReadExactlyAsync(body);
            var call = new S3Call(start[0], start[1], headers, body);
            Calls.Enqueue(call);
            var reply = Script(call) ?? (call.IsSts ? IssueCredentials(call) : Respond(call));
            string[] head = [$"HTTP/1.1 {reply.Status} -", "Connection: close", $"Content-Length: {reply.Body.Length}", .. reply.Headers];
            await stream.WriteAsync(Encoding.ASCII.GetBytes(string.Join("\r\n", head) + "\r\n\r\n"));
            await stream.WriteAsync(call.Method == "HEAD" ? [] : reply.Body);
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            // The client has left.
        }
    }

    private S3Reply IssueCredentials(S3Call call)
    {
        var (action, number) = (call.Form["Action"], Interlocked.Increment(ref sessions));
        return S3Reply.Xml($"<{action}Response><{action}Result><Credentials><AccessKeyId>role-{number}</AccessKeyId>"
            + $"<SecretAccessKey>secret</SecretAccessKey><SessionToken>session-{number}</SessionToken>"
            + $"<Expiration>{DateTime.UtcNow + SessionLifetime:s}Z</Expiration></Credentials></{action}Result></{action}Response>");
    }

    private S3Reply Respond(S3Call call)
    {
        switch (call.Method)
        {
            case "GET" when call.Key == "":
                return S3Reply.Xml("<Result><IsTruncated>false</IsTruncated></Result>");
            case var _ when call.Query["uploadId"] is { } id:
                return RespondToUpload(call, id);
            case "POST":
                var upload = $"{Guid.NewGuid():N}";
                uploads[upload] = [];
                return S3Reply.Xml($"<Result><UploadId>{upload}</UploadId></Result>");
            case "PUT":
                var source = call["x-amz-copy-source"];
                Objects[call.Key] = source is null ? call.Body : Objects[Uri.UnescapeDataString(source).TrimStart('/').Split('/', 2)[1]];
                return S3Reply.Xml(source is null ? "" : "<CopyObjectResult></CopyObjectResult>") with { Headers = [ETag] };
            case "DELETE":
                Objects.TryRemove(call.Key, out _);
                return new(204, []);
            default:
                return !Objects.TryGetValue(call.Key, out var content) ? S3Reply.Error(404, "NoSuchKey")
                    : call["Range"] is null ? new(200, content, ETag)
                    : content.Length == 0 ? S3Reply.Error(416, "InvalidRange")
                    : call["Range"] == "bytes=0-" ? new(206, content, ETag)
                    : S3Reply.Error(501, "NotImplemented");
        }
    }

    private S3Reply RespondToUpload(S3Call call, string id)
    {
        if (call["If-None-Match"] == "*" && Objects.ContainsKey(call.Key))
        {
            return S3Reply.Error(412, "PreconditionFailed");
        }

        if (!uploads.TryGetValue(id, out var content))
        {
            return S3Reply.Error(404, "NoSuchUpload");
        }

        switch (call.Method)
        {
            case "GET":
                return S3Reply.Xml("<ListPartsResult><Part><PartNumber>1</PartNumber></Part></ListPartsResult>");
            case "PUT":
                uploads[id] = [.. content, .. call.Body];
                return new(200, [], ETag);
            case "POST":
                Objects[call.Key] = content;
                break;
        }

        uploads.TryRemove(id, out _);
        return S3Reply.Xml("<Result></Result>");
    }
}
