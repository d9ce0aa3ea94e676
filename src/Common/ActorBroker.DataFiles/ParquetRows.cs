using System.Collections;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Parquet;
using Parquet.Serialization;

namespace ActorBroker.DataFiles;

/// <summary>Reads a Parquet file as JSON objects. One row group is in memory at a time.</summary>
internal sealed class ParquetRows(Stream file, long maxGroupBytes) : IRowSource
{
    /// <summary>The memory for a boxed value and its entry in a row's dictionary.</summary>
    private const int ValueOverheadBytes = 80;

    private static readonly ParquetOptions Options = new() { UseDateOnlyTypeForDates = true };

    public IEnumerable<string> Notes => [];

    public async IAsyncEnumerable<DataRow> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var writer = new RowWriter();
        var (sizes, number) = (await GuardAsync(EstimateGroupsAsync), 0L);
        if (sizes.Find(size => size > maxGroupBytes) is > 0 and var large)
        {
            throw new DataFileException(
                $"A row group needs about {large / (1 << 20):F0} MiB of memory, and the limit is {maxGroupBytes >> 20} MiB. "
                + "Write the file with smaller row groups, or use 'actorbroker produce --file'.");
        }

        for (var group = 0; group < sizes.Count; group++)
        {
            var rows = await GuardAsync(() => ParquetSerializer.DeserializeUntypedAsync(file, Options, group, cancellation));
            foreach (var row in rows.Data)
            {
                Write(writer.Json, row);
                yield return new(++number, writer.Take());
            }
        }

        async Task<List<double>> EstimateGroupsAsync()
        {
            await using var reader = await ParquetReader.CreateAsync(file, Options, leaveStreamOpen: true, cancellation);
            return reader.Metadata!.RowGroups.ConvertAll(static group => group.Columns.Sum(static column =>
                (2.0 * column.MetaData!.TotalUncompressedSize) + ((double)ValueOverheadBytes * column.MetaData.NumValues)));
        }
    }

    /// <summary>The library reports damage and unsupported types with exceptions of many kinds.</summary>
    private static async Task<T> GuardAsync<T>(Func<Task<T>> read)
    {
        try
        {
            return await read();
        }
        catch (Exception error) when (error is not (OperationCanceledException or OutOfMemoryException))
        {
            throw new DataFileException($"The Parquet file cannot be read: {error.Message}", inner: error);
        }
    }

    private static void Write(Utf8JsonWriter json, object? value)
    {
        switch (value)
        {
            case null:
                json.WriteNullValue();
                break;
            case bool flag:
                json.WriteBooleanValue(flag);
                break;
            case sbyte or byte or short or ushort or int or uint or long or ulong or decimal:
            case float single when float.IsFinite(single):
            case double number when double.IsFinite(number):
                json.WriteRawValue(Text(value));
                break;
            case byte[] bytes:
                json.WriteBase64StringValue(bytes);
                break;
            case DateTime time:
                json.WriteStringValue(time);
                break;
            case IDictionary entries:
                json.WriteStartObject();
                foreach (DictionaryEntry entry in entries)
                {
                    json.WritePropertyName(Text(entry.Key));
                    Write(json, entry.Value);
                }

                json.WriteEndObject();
                break;
            case IEnumerable items and not string:
                json.WriteStartArray();
                foreach (var item in items)
                {
                    Write(json, item);
                }

                json.WriteEndArray();
                break;
            default:
                json.WriteStringValue(Text(value));
                break;
        }
    }

    private static string Text(object value) => value is DateOnly or TimeOnly
        ? ((IFormattable)value).ToString("O", CultureInfo.InvariantCulture)
        : Convert.ToString(value, CultureInfo.InvariantCulture)!;
}
