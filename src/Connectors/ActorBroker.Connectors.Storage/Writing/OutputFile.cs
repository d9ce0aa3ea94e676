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
    private int version = 1;

    public FileEncoder Encoder { get; } = format.CreateEncoder(schema);

    public ConnectSchema? Schema => schema;

    public long LastOffset { get; set; }

    public string Path => layout.PathOf(
        directory, origin, firstOffset, LastOffset, version == 1 ? format : format with { Extension = $".v{version}{format.Extension}" });

    /// <summary>Gets the upload. After <see cref="StageAsync"/>, it is null only if the store already has an identical file.</summary>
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

        if (Staged is null && !await BeginAsync(store, cancellationToken))
        {
            return;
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

    /// <summary>Starts the upload under the first free name. A name is taken if the topic's offsets have repeated.</summary>
    /// <returns>False if an identical file exists.</returns>
    private async Task<bool> BeginAsync(IStagingStore store, CancellationToken cancellationToken)
    {
        // The files of values, keys and headers get the same version, so none is left out.
        ReadOnlyMemory<byte> pending = Encoder.Output.Pending;
        var content = finished && layout is { Keys: null, Headers: null } ? pending : default(ReadOnlyMemory<byte>?);
        ExistingFile existing;
        while ((existing = await store.CompareAsync(Path, content, cancellationToken)) == ExistingFile.Different)
        {
            version++;
        }

        Staged = existing == ExistingFile.None ? await store.BeginAsync(origin, Path, cancellationToken) : null;
        return Staged is not null;
    }

    private async Task UploadAsync(IStagingStore store, int count, CancellationToken cancellationToken)
    {
        if (Staged is null)
        {
            await BeginAsync(store, cancellationToken);
        }

        Staged = await store.UploadAsync(Staged!, Encoder.Output.Pending[..count], cancellationToken);
        Encoder.Output.MarkUploaded(count);
    }
}
