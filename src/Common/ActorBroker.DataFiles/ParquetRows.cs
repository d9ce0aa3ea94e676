using System.Collections;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Parquet;
using Parquet.Serialization;

namespace ActorBroker.DataFiles;

/// <summary>Reads a Parquet file as JSON objects. One row group is in memory at a time.</summary>
internal sealed class ParquetRows(Stream file) : IRowSource
{
    private static readonly ParquetOptions Options = new() { UseDateOnlyTypeForDates = true };

    public IEnumerable<string> Notes => [];

    public async IAsyncEnumerable<DataRow> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var writer = new RowWriter();
        var (groups, number) = (await GuardAsync(CountGroupsAsync), 0L);
        for (var group = 0; group < groups; group++)
        {
            foreach (var row in (await GuardAsync(() => ParquetSerializer.DeserializeUntypedAsync(file, Options, group, cancellation))).Data)
            {
                Write(writer.Json, row);
                yield return new(++number, writer.Take());
            }
        }

        async Task<int> CountGroupsAsync()
        {
            await using var reader = await ParquetReader.CreateAsync(file, Options, leaveStreamOpen: true, cancellation);
            return reader.RowGroupCount;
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
