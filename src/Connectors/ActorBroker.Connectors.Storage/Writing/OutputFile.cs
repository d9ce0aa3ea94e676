using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Formats;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>An open file: its encoder, and the parts that have been uploaded.</summary>
internal sealed class OutputFile(FileLayout layout, string directory, SinkPartition origin, long firstOffset, OutputFormat format,
    ConnectSchema? schema)
{
    private const int OverheadBytes = 4096;

    private bool finished;

    public FileEncoder Encoder { get; } = format.CreateEncoder(schema);

    public ConnectSchema? Schema => schema;

    public long LastOffset { get; set; }

    public string Path => layout.PathOf(directory, origin, firstOffset, LastOffset, format);

    public StagedFile? Staged { get; private set; }

    public int PendingBytes => Encoder.Output.Pending.Count;

    public long MemoryBytes => OverheadBytes + Encoder.WorkingBytes + Encoder.Output.Capacity;

    public async Task UploadAsync(IStagingStore store, CancellationToken cancellationToken)
    {
        Staged ??= await store.BeginAsync(origin, Path, cancellationToken);
        if (PendingBytes > 0 || Staged.Length == 0)
        {
            Staged = await store.UploadAsync(Staged, Encoder.Output.Pending, cancellationToken);
            Encoder.Output.MarkUploaded();
        }
    }

    /// <summary>Uploads the rest of the file. It can be repeated after a failure.</summary>
    public async ValueTask StageAsync(IStagingStore store, CancellationToken cancellationToken)
    {
        if (!finished)
        {
            await Encoder.FinishAsync();
            finished = true;
        }

        await UploadAsync(store, cancellationToken);
        Staged = Staged! with { Path = Path };
    }
}
