using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>The Parquet encoder of SQL's export, which loads this type by name.</summary>
internal sealed class ParquetRowEncoder(ConnectSchema schema, long maxRowGroupBytes) : IRowFileEncoder
{
    private readonly ParquetFileEncoder file = new(schema, "", "snappy", new(ReplacesNulls: false, NativeTypes: true), maxRowGroupBytes);

    public long WorkingBytes => file.WorkingBytes + file.Output.Capacity;

    public ValueTask AppendAsync(ConnectStruct row)
    {
        file.Prepare(new(schema, row));
        return file.AppendAsync();
    }

    public ValueTask FinishAsync(IReadOnlyDictionary<string, string> metadata)
    {
        file.Metadata = metadata;
        return file.FinishAsync();
    }

    public byte[] Take(int maxBytes)
    {
        var pending = file.Output.Pending;
        var bytes = pending[..Math.Min(maxBytes, pending.Count)].ToArray();
        file.Output.MarkUploaded(bytes.Length);
        if (bytes.Length > 0 && bytes.Length == pending.Count)
        {
            file.Output.Trim();
        }

        return bytes;
    }

    public void Dispose() => file.Dispose();
}
