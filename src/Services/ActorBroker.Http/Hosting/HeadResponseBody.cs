using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Http.Hosting;

/// <summary>Discards the body of the response to HEAD, and cancels the handler when it starts to write, which ends a stream.</summary>
internal sealed class HeadResponseBody(CancellationTokenSource started) : Stream
{
    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Runs a GET handler up to its headers. The handler, and a node to which it forwards, see a GET.</summary>
    public static async Task RunAsGetAsync(HttpContext http, Func<Task> handle)
    {
        var (method, aborted, body) = (http.Request.Method, http.RequestAborted, http.Features.Get<IHttpResponseBodyFeature>());
        using var started = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        var discarded = new StreamResponseBodyFeature(new HeadResponseBody(started));
        http.Features.Set<IHttpResponseBodyFeature>(discarded);
        (http.Request.Method, http.RequestAborted) = (HttpMethods.Get, started.Token);
        try
        {
            await handle().ConfigureAwait(false);
        }
        catch (Exception) when (started.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            // The status and the headers are complete.
        }
        finally
        {
            await discarded.CompleteAsync().ConfigureAwait(false);
            http.Features.Set(body);
            (http.Request.Method, http.RequestAborted) = (method, aborted);
        }
    }

    public override void Flush() => started.Cancel();

    public override Task FlushAsync(CancellationToken cancellationToken) => started.CancelAsync();

    public override void Write(byte[] buffer, int offset, int count) => Flush();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) => started.CancelAsync();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        new(started.CancelAsync());

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
