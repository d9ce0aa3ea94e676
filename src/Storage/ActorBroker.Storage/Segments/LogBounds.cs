using ActorBroker.Model;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Storage.Segments;

/// <summary>Where a log starts, how far it is replicated, and where it ends: always in this order. Only the log's writer uses it; readers have a
/// <see cref="LogView"/>.</summary>
internal sealed class LogBounds
{
    /// <summary>The earliest readable offset.</summary>
    public Offset Start { get; private set; }

    /// <summary>Everything below is on all in-sync replicas.</summary>
    public Offset HighWatermark { get; private set; }

    /// <summary>The offset of the next record.</summary>
    public Offset End { get; private set; }

    /// <summary>Takes over what was found at start. The high watermark is moved to where it can be.</summary>
    public void Load(Offset start, Offset highWatermark, Offset end)
    {
        (Start, End) = (start, end);
        HighWatermark = Offset.Max(start, Offset.Min(highWatermark, end));
    }

    /// <summary>The log is empty, and its next record gets this offset.</summary>
    public void StartAt(Offset offset) => Start = HighWatermark = End = offset;

    /// <summary>Records were appended.</summary>
    public void ExtendTo(Offset end) => End = end;

    /// <summary>Records were taken from the end.</summary>
    public void CutTo(Offset end)
    {
        End = end;
        HighWatermark = Offset.Min(HighWatermark, end);
        Start = Offset.Min(Start, end);
    }

    /// <summary>Moves the high watermark forward, at most to the end. Returns whether it moved.</summary>
    public bool TryRaiseHighWatermark(Offset offset)
    {
        var value = Offset.Min(offset, End);
        if (value <= HighWatermark)
        {
            return false;
        }

        HighWatermark = value;
        return true;
    }

    /// <summary>Moves the start forward.</summary>
    public void RaiseStart(Offset offset) => Start = Offset.Max(Start, offset);
}
