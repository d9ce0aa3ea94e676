using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorBroker.Console.Tests.Services;

/// <summary>An HTTP client that behaves like curl.</summary>
internal sealed class ScriptClient : HttpClient
{
    /// <param name="login">Basic credentials as <c>user:password</c>.</param>
    /// <param name="from">The loopback address to connect from.</param>
    public ScriptClient(Uri address, string? login = null, string from = "127.0.0.1")
        : base(new SocketsHttpHandler { ConnectCallback = (_, _) => ConnectAsync(address, from), MaxResponseDrainSize = 0 })
    {
        (BaseAddress, Timeout) = (address, Eventually.Deadline);
        DefaultRequestHeaders.Authorization = login is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    public static async ValueTask<Stream> ConnectAsync(Uri address, string from = "127.0.0.1")
    {
        var client = new TcpClient(new IPEndPoint(IPAddress.Parse(from), 0));
        await client.ConnectAsync(IPAddress.Loopback, address.Port);
        return client.GetStream();
    }

    /// <summary>Returns the status code, a space and the body.</summary>
    public async Task<string> CallAsync(string method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync());
        var isStream = response.Content.Headers.ContentType?.MediaType == "text/event-stream";
        var text = isStream ? await body.ReadLineAsync() + await body.ReadLineAsync() : await body.ReadToEndAsync();
        return $"{(int)response.StatusCode} {text}";
    }
}
