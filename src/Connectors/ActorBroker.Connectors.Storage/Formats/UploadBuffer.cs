namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>A write-only stream that holds the part of a file that has not been uploaded. It grows on demand.</summary>
internal sealed class UploadBuffer : Stream
{
    private MemoryStream pending = new();
    private int start;
    private long released;

    public ArraySegment<byte> Pending => new(pending.GetBuffer(), start, (int)pending.Length - start);

    public int Capacity => pending.Capacity;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => released + pending.Length;

    public override long Position { get => Length; set => throw new NotSupportedException(); }

    public void MarkUploaded(int count) => start += count;

    /// <summary>Frees the memory of the uploaded bytes.</summary>
    public void Trim()
    {
        var rest = Pending;
        (released, start, pending) = (released + start, 0, new MemoryStream(rest.Count));
        pending.Write(rest);
    }

    public override void Write(ReadOnlySpan<byte> buffer) => pending.Write(buffer);

    public override void Write(byte[] buffer, int offset, int count) => pending.Write(buffer, offset, count);

    public override void WriteByte(byte value) => pending.WriteByte(value);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        pending.WriteAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        pending.WriteAsync(buffer, offset, count, cancellationToken);

    public override void Flush() => pending.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
