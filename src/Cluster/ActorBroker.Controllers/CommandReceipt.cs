using System.Collections.Immutable;
using System.IO.Compression;
using System.Text;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Records;

namespace ActorBroker.Controllers;

/// <summary>
/// The id of a forwarded command and its reply. The journal stores it as a record header in the batch that holds the
/// command's events, so both are committed or neither is. See <c>docs/formats/control-messages.md</c>.
/// </summary>
internal sealed class CommandReceipt
{
    private const string HeaderKey = "actorbroker.receipt";
    private const int IdBytes = 16;

    private readonly byte[] bytes;

    private CommandReceipt(byte[] bytes) => this.bytes = bytes;

    public Guid Id => new(bytes.AsSpan(0, IdBytes), bigEndian: true);

    /// <summary>Gets an upper bound for the size of the record header.</summary>
    public int SizeInBytes => HeaderKey.Length + bytes.Length + (2 * sizeof(int));

    public static CommandReceipt Of(Guid id, ControllerReply reply)
    {
        using var output = new MemoryStream();
        output.Write(id.ToByteArray(bigEndian: true));
        using (var writer = new BinaryWriter(new DeflateStream(output, CompressionLevel.Fastest, leaveOpen: true)))
        {
            var json = ControllerMessageSerializer.Encode(reply);
            writer.Write(reply.GetType().Name);
            writer.Write(json.Length);
            writer.Write(json);
        }

        return new CommandReceipt(output.ToArray());
    }

    /// <summary>Returns a journal batch of events whose first record carries the receipts.</summary>
    public static byte[] WriteBatch(
        JournalBatch batch, ImmutableArray<MetadataEvent> events, ImmutableArray<CommandReceipt> receipts, long nowMs)
    {
        var properties = new BatchProperties { BaseOffset = batch.BaseOffset.Value, LeaderEpoch = batch.Epoch.Value };
        using var builder = new RecordBatchBuilder(properties);
        RecordHeader[] headers = [.. receipts.Select(static receipt => new RecordHeader(HeaderKey, receipt.bytes))];
        foreach (var change in events)
        {
            builder.Append(nowMs, default, MetadataRecordCodec.Encode(change), headers);
            headers = [];
        }

        return builder.BuildArray();
    }

    /// <summary>Returns the receipts in journal batches.</summary>
    public static List<CommandReceipt> ReadAll(ReadOnlySpan<byte> batches)
    {
        var receipts = new List<CommandReceipt>();
        foreach (var entry in new BatchEntries(batches))
        {
            if (!entry.TryGetBatch(out var batch, out _))
            {
                continue;
            }

            var records = new RecordEnumerator(batch.Payload, batch);
            if (!records.MoveNext())
            {
                continue;
            }

            foreach (var header in records.Current.Headers)
            {
                if (Ascii.Equals(header.Key, HeaderKey) && header.Value.Bytes.Length > IdBytes)
                {
                    receipts.Add(new CommandReceipt(header.Value.Bytes.ToArray()));
                }
            }
        }

        return receipts;
    }

    public ControllerReply ReadReply()
    {
        using var input = new MemoryStream(bytes, IdBytes, bytes.Length - IdBytes);
        using var reader = new BinaryReader(new DeflateStream(input, CompressionMode.Decompress));
        var manifest = reader.ReadString();
        return (ControllerReply)ControllerMessageSerializer.Decode(reader.ReadBytes(reader.ReadInt32()), manifest);
    }
}
