using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>
/// The offset below which a log may be missing tombstones or transaction markers. Another copy of the log that ends
/// below it cannot be continued from this one. Used only by the log's writer. See docs/formats/checkpoints.md.
/// </summary>
internal sealed class TombstoneWatermark(DirectoryState state, PartitionDirectory directory)
{
    public const string FileName = ".actorbroker_tombstones";

    private bool isStored;

    public Offset Value { get; private set; }

    /// <param name="firstDirtyOffset">The fallback for a log that Kafka or an earlier release has compacted.</param>
    /// <param name="atLeast">The value in the manifest, which a damaged file must not lower.</param>
    public void Load(Offset firstDirtyOffset, Offset logEnd, Offset atLeast)
    {
        var path = directory.Combine(FileName);
        var text = state.FileSystem.FileExists(path) ? AtomicFile.TryReadText(state.FileSystem, path) : null;
        isStored = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var stored);
        Value = isStored ? new Offset(stored) : firstDirtyOffset <= logEnd ? firstDirtyOffset : Offset.Zero;
        if (Value < atLeast)
        {
            (Value, isStored) = (atLeast, false);
        }

        LowerTo(logEnd);
    }

    /// <summary>Raises the watermark durably. Call it before the log changes.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void RaiseTo(Offset offset)
    {
        if (offset > Value || !isStored)
        {
            Store(Offset.Max(offset, Value));
        }
    }

    /// <summary>Lowers the watermark after a truncation.</summary>
    public void LowerTo(Offset offset)
    {
        if (offset >= Value)
        {
            return;
        }

        try
        {
            Store(offset);
        }
        catch (DiskFullException)
        {
            // A value that is too high on disk only causes an unnecessary copy.
            (Value, isStored) = (offset, false);
        }
    }

    private void Store(Offset offset)
    {
        var text = offset.Value.ToString(CultureInfo.InvariantCulture);
        AtomicFile.WriteText(state.FileSystem, directory.Combine(FileName), text, sync: true);
        (Value, isStored) = (offset, true);
    }
}
