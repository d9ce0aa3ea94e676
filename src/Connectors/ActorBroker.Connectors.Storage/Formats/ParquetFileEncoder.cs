using System.IO.Compression;
using ActorBroker.Connect;
using Parquet;
using Parquet.Schema;

namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>Writes a Parquet file in row groups of bounded memory.</summary>
internal sealed class ParquetFileEncoder : FileEncoder
{
    // Covers a column's empty buffers, or the footer entry of one column chunk.
    private const int ColumnOverheadBytes = 768;
    private const int EntryBytes = 24;
    private const int MinRowGroupBytes = 1 << 20;
    private const int PoolBytes = 1 << 20;

    private readonly List<ParquetEntry> row = [];
    private readonly ParquetShredder[] fields;
    private readonly ParquetColumn[] columns;
    private readonly ParquetSchema schema;
    private readonly ParquetOptions options;
    private readonly ConnectSchema? rowSchema;
    private readonly long maxRowGroupBytes;
    private ParquetWriter? writer;
    private long rowGroupBytes;
    private long rowGroups;

    /// <param name="column">The name of the only column, if the values are not structs.</param>
    public ParquetFileEncoder(ConnectSchema? schema, string column, string codec, ParquetMapping mapping, long maxRowGroupBytes)
    {
        rowSchema = schema is { Fields.Length: > 0 } ? schema : null;
        fields = rowSchema?.Fields.Select(field => new ParquetShredder(field.Name, field.Schema, mapping.Within(rowSchema))).ToArray()
            ?? [new(column, schema, mapping)];
        columns = [.. fields.SelectMany(static field => field.Columns)];
        this.schema = new ParquetSchema(Array.ConvertAll(fields, static field => field.Field));
        this.maxRowGroupBytes = maxRowGroupBytes;
        options = new ParquetOptions
        {
            CompressionMethod = codec == "uncompressed" ? CompressionMethod.None : Enum.Parse<CompressionMethod>(codec, ignoreCase: true),
            CompressionLevel = CompressionLevel.Optimal,
            MaximumSmallPoolFreeBytes = PoolBytes,
            MaximumLargePoolFreeBytes = PoolBytes,
        };
    }

    /// <summary>Gets or sets the entries to add to the file's footer.</summary>
    public IReadOnlyDictionary<string, string>? Metadata { get; set; }

    public override long WorkingBytes =>
        rowGroupBytes + ((long)row.Capacity * EntryBytes) + ((rowGroups + 1) * columns.Length * ColumnOverheadBytes);

    public override void Prepare(ConnectData data)
    {
        this.row.Clear();
        if (rowSchema is null)
        {
            fields[0].Shred(data.Value, 0, this.row);
            return;
        }

        if (data.Value is not ConnectStruct row || row.Schema != rowSchema)
        {
            throw ConnectValidation.Mismatch(rowSchema, data.Value, null);
        }

        for (var i = 0; i < fields.Length; i++)
        {
            fields[i].Shred(row.Values[i], 0, this.row);
        }
    }

    public override ValueTask AppendAsync()
    {
        foreach (var (column, value, definition, repetition) in row)
        {
            rowGroupBytes += column.Add(value, definition, repetition);
        }

        row.Clear();
        return rowGroupBytes >= maxRowGroupBytes ? WriteRowGroupAsync() : default;
    }

    public override async ValueTask<bool> TryCompactAsync()
    {
        if (rowGroupBytes < MinRowGroupBytes)
        {
            return false;
        }

        await WriteRowGroupAsync();
        return true;
    }

    public override async ValueTask FinishAsync()
    {
        // A file without rows needs a row group too, because writing a column completes its type.
        if (rowGroupBytes > 0 || writer is null)
        {
            await WriteRowGroupAsync();
        }

        if (Metadata is not null)
        {
            writer!.CustomMetadata = Metadata;
        }

        await writer!.DisposeAsync();
    }

    private async ValueTask WriteRowGroupAsync()
    {
        writer ??= await ParquetWriter.CreateAsync(schema, Output, options);
        using var rowGroup = writer.CreateRowGroup();
        foreach (var column in columns)
        {
            await column.WriteAsync(rowGroup);
        }

        (rowGroupBytes, rowGroups) = (0, rowGroups + 1);
    }
}
