namespace ActorBroker.Records;

/// <summary>
/// The input of a <see cref="System.IO.Compression.GZipStream"/>, which does not report truncated data. The data is
/// followed by one byte that can neither start a member nor end a trailer. After a complete member, the decoder stops
/// at that byte. If it reads on, the last member is truncated.
/// </summary>
internal sealed unsafe class GzipInput(byte* data, int length) : UnmanagedMemoryStream(data, length)
{
    private const byte Sentinel = 0xFF;

    private int readsAtEnd;

    public bool IsTruncated => readsAtEnd > 1;

    /// <remarks>The base class routes the span overload through this one.</remarks>
    public override int Read(byte[] buffer, int offset, int count)
    {
        var read = base.Read(buffer, offset, count);
        if (read > 0 || count == 0 || ++readsAtEnd > 1)
        {
            return read;
        }

        buffer[offset] = Sentinel;
        return 1;
    }
}
