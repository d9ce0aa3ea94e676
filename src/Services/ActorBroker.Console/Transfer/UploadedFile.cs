using ActorBroker.DataFiles;
using ActorBroker.WebConsole.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>A request's body as a seekable stream, and how far its import has come. A large body is kept in a temporary file.</summary>
internal sealed class UploadedFile : IDisposable
{
    private const int MaxMemoryBytes = 1 << 20;

    private volatile string phase = "uploading";
    private long position;

    public Stream Content { get; private set; } = new MemoryStream();

    /// <summary>Gets the progress. This property is thread-safe.</summary>
    public ImportProgress Progress => new(phase, Volatile.Read(ref position));

    /// <exception cref="ProblemException">The body does not fit into the temporary directory.</exception>
    public async Task ReceiveAsync(ConsoleRequest request)
    {
        // The limit on other bodies protects the memory. The minimum data rate still applies.
        request.Http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        var (buffer, limit) = (new byte[64 * 1024], (long)MaxMemoryBytes);
        await MakeRoomAsync(request.Http.Request.ContentLength ?? 0).ConfigureAwait(false);
        while (await request.Http.Request.Body.ReadAsync(buffer, request.Cancellation).ConfigureAwait(false) is > 0 and var count)
        {
            await MakeRoomAsync(Content.Position + count).ConfigureAwait(false);
            await Content.WriteAsync(buffer.AsMemory(0, count), request.Cancellation).ConfigureAwait(false);
            Report("uploading");
        }

        async ValueTask MakeRoomAsync(long size)
        {
            if (size > limit && Content is MemoryStream start)
            {
                (limit, Content) = CreateScratch();
                await Content.WriteAsync(start.ToArray(), request.Cancellation).ConfigureAwait(false);
            }

            if (size > limit)
            {
                throw new ProblemException(
                    413, "BAD_INPUT", $"The file exceeds {limit >> 20} MiB, a quarter of the free space in the node's temporary directory.",
                    "Compress it with gzip, or use 'actorbroker produce --file'.");
            }
        }
    }

    /// <summary>Publishes the phase and the position of <see cref="Content"/>.</summary>
    public void Report(string name)
    {
        phase = name;
        Volatile.Write(ref position, Content.Position);
    }

    public void Dispose() => Content.Dispose();

    private static (long Limit, Stream File) CreateScratch()
    {
        try
        {
            return (ScratchFile.MaxBytes, ScratchFile.Create());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ProblemException(
                507, "NO_TEMPORARY_DIRECTORY", $"Failed to store the upload in the node's temporary directory: {error.Message}",
                "Start the node with TMPDIR set to a writable directory, or use 'actorbroker produce --file'.");
        }
    }
}
