namespace ActorBroker.Storage.Segments;

/// <summary>A segment does not hold a whole batch where one must start.</summary>
internal sealed class CorruptSegmentException : IOException
{
    public CorruptSegmentException(string path, long position)
        : base($"{path}: no complete batch at position {position}") => Position = position;

    /// <summary>Creates the exception for an index that fails its checksum.</summary>
    public CorruptSegmentException(string indexPath)
        : base($"{indexPath} is damaged and has not been rebuilt yet")
    {
    }

    public long Position { get; }
}
