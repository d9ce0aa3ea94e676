using System.Buffers;
using System.IO.Compression;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>Writes each value followed by a separator, optionally through gzip.</summary>
internal sealed class LineFileEncoder : FileEncoder
{
    private const int GzipStateBytes = 384 * 1024;

    private readonly ArrayBufferWriter<byte> line = new();
    private readonly Func<ConnectData, ReadOnlySpan<byte>> serialize;
    private readonly byte[] separator;
    private readonly GZipStream? gzip;

    private LineFileEncoder(Func<ConnectData, ReadOnlySpan<byte>> serialize, string separator, int? gzipLevel)
    {
        (this.serialize, this.separator) = (serialize, Encoding.UTF8.GetBytes(separator));
        gzip = gzipLevel is { } level ? new(Output, new ZLibCompressionOptions { CompressionLevel = level }, leaveOpen: true) : null;
    }

    public override long WorkingBytes => line.Capacity + (gzip is null ? 0 : GzipStateBytes);

    public static OutputFormat Json(ConnectJsonWriter json, int? gzipLevel) => Format(".json", json.Payload, "\n", gzipLevel);

    public static OutputFormat Text() => Format(".txt", static data => Encoding.UTF8.GetBytes(JavaText.Of(data.Value)), "\n", null);

    public static OutputFormat Bytes(string extension, string separator, int? gzipLevel) => Format(
        extension,
        static data => data.Value as byte[] ?? throw new ConnectDataException("ByteArrayFormat needs bytes. Use ByteArrayConverter."),
        separator,
        gzipLevel);

    public override void Prepare(ConnectData data)
    {
        line.ResetWrittenCount();
        line.Write(serialize(data));
        line.Write(separator);
    }

    public override ValueTask AppendAsync()
    {
        (gzip ?? (Stream)Output).Write(line.WrittenSpan);
        return default;
    }

    public override ValueTask FinishAsync() => gzip?.DisposeAsync() ?? default;

    public override void Dispose()
    {
        gzip?.Dispose();
        base.Dispose();
    }

    private static OutputFormat Format(string extension, Func<ConnectData, ReadOnlySpan<byte>> serialize, string separator, int? level) =>
        new(level is null ? extension : extension + ".gz", _ => new LineFileEncoder(serialize, separator, level));
}
