using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;
using System.Security.Cryptography;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Serdes;
using Avro.IO;

namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>Writes an Avro container file. Apache.Avro's file writer cannot take values that are already encoded.</summary>
internal sealed class AvroFileEncoder : FileEncoder
{
    private const int BlockBytes = 64_000;

    private readonly byte[] syncMarker = RandomNumberGenerator.GetBytes(16);
    private readonly MemoryStream block = new();
    private readonly ConnectAvroWriter values;
    private readonly BinaryEncoder file;
    private readonly string codec;
    private int blockRecords;
    private int blockLength;

    private AvroFileEncoder(ConnectAvroWriter values, string codec)
    {
        (this.values, this.codec, file) = (values, codec, new BinaryEncoder(Output));
        Output.Write("Obj\u0001"u8);
        file.SetItemCount(2);
        Array.ForEach(["avro.schema", values.Schema.Canonicalize(normalize: false), "avro.codec", codec], file.WriteString);
        file.WriteMapEnd();
        file.WriteFixed(syncMarker);
    }

    public override long WorkingBytes => block.Capacity;

    public static OutputFormat Format(string codec, AvroMappingOptions options)
    {
        var writers = new ConnectSchemaCache<ConnectAvroWriter>(schema => new(schema, options));
        return new(".avro", schema => new AvroFileEncoder(schema is null ? new(null, options) : writers.Get(schema), codec));
    }

    public override void Prepare(ConnectData data)
    {
        block.SetLength(blockLength);
        values.Write(block, data.Value);
    }

    public override ValueTask AppendAsync()
    {
        (blockLength, blockRecords) = ((int)block.Length, blockRecords + 1);
        if (blockLength >= BlockBytes)
        {
            WriteBlock();
        }

        return default;
    }

    public override ValueTask FinishAsync()
    {
        if (blockRecords > 0)
        {
            WriteBlock();
        }

        return default;
    }

    private static byte[] Deflate(ReadOnlySpan<byte> block)
    {
        using var output = new MemoryStream();
        using (var deflate = new DeflateStream(output, CompressionLevel.Optimal))
        {
            deflate.Write(block);
        }

        return output.ToArray();
    }

    private static byte[] Snappy(ReadOnlySpan<byte> block)
    {
        Span<byte> checksum = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(checksum, Crc32.HashToUInt32(block));
        return [.. Snappier.Snappy.CompressToArray(block), .. checksum];
    }

    private static Span<byte> Zstandard(ReadOnlySpan<byte> block)
    {
        using var compressor = new ZstdSharp.Compressor();
        return compressor.Wrap(block);
    }

    private void WriteBlock()
    {
        var block = this.block.GetBuffer().AsSpan(0, blockLength);
        var stored = codec switch { "deflate" => Deflate(block), "snappy" => Snappy(block), "zstandard" => Zstandard(block), _ => block };
        file.WriteLong(blockRecords);
        file.WriteLong(stored.Length);
        Output.Write(stored);
        file.WriteFixed(syncMarker);
        (blockLength, blockRecords) = (0, 0);
    }
}
