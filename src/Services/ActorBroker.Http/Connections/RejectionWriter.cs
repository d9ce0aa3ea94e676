using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using ActorBroker.Model.Options;

namespace ActorBroker.Http.Connections;

/// <summary>Replaces Kestrel's empty responses to oversized, slow or malformed headers with responses that name the cause.</summary>
/// <remarks>Kestrel has no hook for them. They are the only responses that it starts outside a request.</remarks>
internal sealed class RejectionWriter(PipeWriter inner, HttpPeer peer, HttpOptions limits) : PipeWriter
{
    private ArrayBufferWriter<byte>? held;

    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    public override long UnflushedBytes => inner.UnflushedBytes;

    private IBufferWriter<byte> Target => peer.IsInRequest && held is null ? inner : held ??= new ArrayBufferWriter<byte>();

    public override Memory<byte> GetMemory(int sizeHint = 0) => Target.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => Target.GetSpan(sizeHint);

    public override void Advance(int bytes) => (held ?? (IBufferWriter<byte>)inner).Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Release();
        return inner.FlushAsync(cancellationToken);
    }

    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    public override void Complete(Exception? exception = null)
    {
        Release();
        inner.Complete(exception);
    }

    private void Release()
    {
        if (held is null)
        {
            return;
        }

        var response = held.WrittenSpan;
        held = null;
        peer.IsCutOff |= !response.IsEmpty;
        if (response.StartsWith("HTTP/1.1 408"u8))
        {
            Reject("408 Request Timeout", $"The request headers took longer than {limits.HeaderTimeoutMs} ms (http.header-timeout).");
        }
        else if (response.StartsWith("HTTP/1.1 431"u8) || response.StartsWith("HTTP/1.1 414"u8))
        {
            Reject("413 Content Too Large", $"The URL or the headers exceed {limits.MaxHeaderBytes} bytes (http.max-header-size).");
        }
        else if (response.StartsWith("HTTP/1.1 400"u8))
        {
            Reject("400 Bad Request", "The request is not valid HTTP/1.1. Percent-encode the URL, and encode header values as UTF-8.");
        }
        else
        {
            inner.Write(response);
        }
    }

    private void Reject(string status, string message) => inner.Write(Encoding.ASCII.GetBytes(
        $"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: {message.Length + 1}\r\n\r\n{message}\n"));
}
