using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Formats;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>An open file: its encoder, and the parts that have been uploaded.</summary>
internal sealed class OutputFile(FileLayout layout, string directory, SinkPartition origin, long firstOffset, OutputFormat format,
    ConnectSchema? schema)
{
    private const int OverheadBytes = 4096;

    private int? partBytes;
    private bool finished;

    public FileEncoder Encoder { get; } = format.CreateEncoder(schema);

    public ConnectSchema? Schema => schema;

    public long LastOffset { get; set; }

    public string Path => layout.PathOf(directory, origin, firstOffset, LastOffset, format);

    public StagedFile? Staged { get; private set; }

    public int PendingBytes => Encoder.Output.Pending.Count;

    public long MemoryBytes => OverheadBytes + Encoder.WorkingBytes + Encoder.Output.Capacity;

    /// <param name="preferredBytes">The length of a part, unless the file already has one.</param>
    public bool HasPart(int preferredBytes) => PendingBytes >= (partBytes ?? preferredBytes);

    /// <summary>Uploads all full parts. Cloudflare R2 rejects a file unless they have the same length.</summary>
    public async Task UploadPartsAsync(IStagingStore store, int preferredBytes, CancellationToken cancellationToken)
    {
        while (HasPart(preferredBytes))
        {
            await UploadAsync(store, partBytes ??= preferredBytes, cancellationToken);
        }

        Encoder.Output.Trim();
    }

    /// <summary>Uploads the rest of the file. It can be repeated after a failure.</summary>
    public async ValueTask StageAsync(IStagingStore store, CancellationToken cancellationToken)
    {
        if (!finished)
        {
            await Encoder.FinishAsync();
            finished = true;
        }

        if (Staged is not { Length: > 0 } && PendingBytes == 0)
        {
            await UploadAsync(store, 0, cancellationToken);
        }

        while (PendingBytes > 0)
        {
            await UploadAsync(store, Math.Min(PendingBytes, partBytes ?? layout.PartBytes), cancellationToken);
        }

        Encoder.Output.Trim();
        Staged = Staged! with { Path = Path };
    }

    private async Task UploadAsync(IStagingStore store, int count, CancellationToken cancellationToken)
    {
        Staged ??= await store.BeginAsync(origin, Path, cancellationToken);
        Staged = await store.UploadAsync(Staged, Encoder.Output.Pending[..count], cancellationToken);
        Encoder.Output.MarkUploaded(count);
    }
}
