using System.Collections;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Reads and writes the files that mark rows of a data file as deleted. A set has a bit for each row.</summary>
internal static class PositionDeletes
{
    public const int PathId = 2147483546;

    private static readonly IcebergField PathField = new(PathId, "file_path", new(IcebergKind.String), true);
    private static readonly IcebergField PositionField = new(2147483545, "pos", new(IcebergKind.Long), true);
    private static readonly DataFileLayout Layout = new(IcebergType.StructOf([PathField, PositionField]), 0);

    public static async Task<BitArray> ReadAsync(TableSession session, LiveFile data, CancellationToken cancellationToken)
    {
        var deleted = new BitArray(data.Records);
        foreach (var file in data.Deletes.Concat(data.SharedDeletes))
        {
            var isShared = !data.Deletes.Contains(file);
            var reader = file.Open(session, isShared ? Layout.Schema : IcebergType.StructOf([PositionField]), cancellationToken);
            while (await reader.ReadAsync() is { } row)
            {
                if ((!isShared || data.Path.Equals(row.Values[0])) && row.Values[^1] is long position && position < deleted.Length)
                {
                    deleted[(int)position] = true;
                }
            }
        }

        return deleted;
    }

    /// <summary>Uploads all deletes of a data file, and returns their description for a manifest.</summary>
    public static async Task<AvroRow> WriteAsync(TableSession session, LiveFile data, BitArray deleted, CancellationToken cancellationToken)
    {
        var writer = new DataFileWriter(Layout, session.Codec, data.Partition, session.Lake.Scratch);
        ColumnBuffer[] row = [new(Layout.Columns[0]), new(Layout.Columns[1])];
        row[0].AddText(data.Path);
        row[0].AddLevels(0, 0);
        foreach (var position in Enumerable.Range(0, deleted.Length).Where(deleted.Get))
        {
            row[1].Clear();
            row[1].AddInt64(position);
            row[1].AddLevels(0, 0);
            writer.Append(row);
        }

        // Readers find the data file by the bounds of its path, so those are not truncated.
        var (content, file) = writer.Finish(data.Table, static _ => "full");
        var path = data.Table.DataPath($"{Guid.NewGuid()}-deletes.parquet");
        file[EntryIds.Path] = path;
        file[EntryIds.Content] = EntryIds.PositionDeletes;
        file[EntryIds.SortOrder] = null;
        await session.Files.WriteAsync(path, content, cancellationToken);
        return file;
    }
}
