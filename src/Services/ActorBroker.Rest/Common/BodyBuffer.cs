using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Http;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest.Common;

/// <summary>A growable buffer from the shared pool, which keeps large bodies off the large object heap.</summary>
internal sealed class BodyBuffer(int capacity = 4096) : IBufferWriter<byte>, IDisposable
{
    private static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, // Responses are never HTML, and the host forbids sniffing.
        SkipValidation = true,
    };

    private byte[] bytes = ArrayPool<byte>.Shared.Rent(capacity);

    public int Length { get; private set; }

    public Memory<byte> Written => bytes.AsMemory(0, Length);

    public static void RejectCompressed(HttpRequest request)
    {
        if (request.Headers.ContentEncoding is { Count: > 0 } encoding && encoding != "identity")
        {
            throw RestErrors.Create(415, $"Content-Encoding {encoding} is not supported. Send the body uncompressed.");
        }
    }

    public async ValueTask ReadBodyAsync(ServiceRequest request)
    {
        RejectCompressed(request.Http.Request);
        var reader = request.Http.Request.BodyReader;
        GetMemory((int)(request.Http.Request.ContentLength ?? 0));
        for (var isCompleted = false; !isCompleted;)
        {
            var read = await reader.ReadAsync().ConfigureAwait(false);
            Append(read.Buffer);
            reader.AdvanceTo(read.Buffer.End);
            request.ReserveBody(Length);
            isCompleted = read.IsCompleted;
        }
    }

    public void Append(in ReadOnlySequence<byte> data)
    {
        data.CopyTo(GetSpan((int)data.Length));
        Length += (int)data.Length;
    }

    /// <summary>Removes bytes from the start.</summary>
    public void Discard(int count)
    {
        Written[count..].CopyTo(bytes);
        Length -= count;
    }

    public Utf8JsonWriter CreateJsonWriter() => new(this, WriterOptions);

    public ValueTask SendAsync(HttpResponse response, string contentType)
    {
        response.ContentType = contentType;
        response.ContentLength = Length;
        return response.Body.WriteAsync(Written);
    }

    public void Advance(int count) => Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (bytes.Length - Length < Math.Max(sizeHint, 1))
        {
            var larger = ArrayPool<byte>.Shared.Rent(checked(Length + Math.Max(sizeHint, 1)));
            Written.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(bytes);
            bytes = larger;
        }

        return bytes.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Dispose() => ArrayPool<byte>.Shared.Return(Interlocked.Exchange(ref bytes, []));
}
