using System.Runtime.CompilerServices;
using Parquet;
using Parquet.Meta;

namespace ActorBroker.DataFiles;

/// <summary>Reads a Parquet file as JSON objects. The columns of one row group are in memory at a time.</summary>
internal sealed class ParquetRows(Stream file, long maxGroupBytes) : IRowSource
{
    /// <summary>The memory for a value's slot and its levels.</summary>
    private const int ValueOverheadBytes = 24;

    private static readonly ParquetOptions Options = new() { UseDateOnlyTypeForDates = true, UseBigDecimal = true };

    public IEnumerable<string> Notes => [];

    public async IAsyncEnumerable<DataRow> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var reader = await GuardAsync(() => ParquetReader.CreateAsync(file, Options, leaveStreamOpen: true, cancellation));
        var root = Guard(() => ParquetField.CreateRoot(reader));
        if (reader.Metadata!.RowGroups.Select(EstimateBytes).FirstOrDefault(size => size > maxGroupBytes) is > 0 and var large)
        {
            throw new DataFileException(
                $"A row group needs about {large / (1 << 20):F0} MiB of memory, and the limit is {maxGroupBytes >> 20} MiB. "
                + "Write the file with smaller row groups, or use 'actorbroker produce --file'.");
        }

        using var writer = new RowWriter();
        var writeRow = () =>
        {
            root.WriteValue(writer.Json);
            return writer.Take();
        };
        for (var (group, number) = (0, 0L); group < reader.RowGroupCount; group++)
        {
            for (var left = await GuardAsync(() => LoadAsync(group)); left > 0; left--)
            {
                yield return new(++number, Guard(writeRow));
            }
        }

        async Task<long> LoadAsync(int index)
        {
            using var group = reader.OpenRowGroupReader(index);
            foreach (var column in group.RowCount > 0 ? root.Columns : [])
            {
                await column.LoadAsync(group, cancellation);
            }

            return root.Columns is [] ? 0 : group.RowCount;
        }
    }

    private static double EstimateBytes(RowGroup group) => group.Columns.Sum(static column =>
        column.MetaData is { } chunk ? (2.0 * chunk.TotalUncompressedSize) + ((double)ValueOverheadBytes * chunk.NumValues) : 0);

    /// <summary>The library reports damage and unsupported types with exceptions of many kinds.</summary>
    private static bool IsDamage(Exception error) => error is not (OperationCanceledException or OutOfMemoryException);

    private static DataFileException Describe(Exception error) =>
        new($"The Parquet file cannot be read: {error.Message.TrimEnd('.')}.", inner: error);

    private static T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (IsDamage(error))
        {
            throw Describe(error);
        }
    }

    private static async Task<T> GuardAsync<T>(Func<Task<T>> read)
    {
        try
        {
            return await read();
        }
        catch (Exception error) when (IsDamage(error))
        {
            throw Describe(error);
        }
    }
}
