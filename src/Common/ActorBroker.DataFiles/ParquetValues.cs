using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Parquet;
using Parquet.Data;
using Parquet.Meta;
using Parquet.Schema;

namespace ActorBroker.DataFiles;

/// <summary>A cursor over a column of a row group. Each entry has two levels, and a value unless the levels mean null.</summary>
internal abstract class ParquetValues
{
    private int[] definitions = [];
    private int[] repetitions = [];
    private int count;
    private int entry;

    public int Definition => definitions[entry];

    /// <summary>Gets the level at which the next entry continues a list, or 0 if it starts a row.</summary>
    public int Repetition => entry < count ? repetitions[entry] : 0;

    public static ParquetValues Create(DataField field, SchemaElement element)
    {
        var type = field.ClrType == typeof(string) ? typeof(ReadOnlyMemory<char>)
            : field.ClrType == typeof(byte[]) ? typeof(ReadOnlyMemory<byte>)
            : field.ClrType;
        return (ParquetValues)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(type), field, element)!;
    }

    public abstract Task LoadAsync(ParquetRowGroupReader group, CancellationToken cancellation);

    public void Skip() => entry++;

    public void WriteNext(Utf8JsonWriter json)
    {
        var value = ReadNext();
        var isLiteral = value is bool or sbyte or byte or short or ushort or int or uint or long or ulong or decimal or BigDecimal
            || (value is float single && float.IsFinite(single)) || (value is double number && double.IsFinite(number));
        if (isLiteral)
        {
            json.WriteRawValue(Format(value));
        }
        else
        {
            json.WriteStringValue(Format(value));
        }
    }

    public string ReadNextAsText() => Format(ReadNext());

    protected abstract object ReadNext();

    private static string Format(object value) => value switch
    {
        bool flag => flag ? "true" : "false",
        ReadOnlyMemory<byte> bytes => Convert.ToBase64String(bytes.Span),

        // A timestamp without a zone must not get this machine's.
        DateTime time => time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture)
            + (time.Kind == DateTimeKind.Utc ? "Z" : ""),
        DateOnly date => date.ToString("O", CultureInfo.InvariantCulture),
        TimeOnly time => time.ToString("HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture),
        BigDecimal number => Format(number.UnscaledValue, number.Scale),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    private static string Format(BigInteger unscaled, int scale)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(scale, 1000);
        var digits = BigInteger.Abs(unscaled).ToString(CultureInfo.InvariantCulture).PadLeft(scale + 1, '0');
        return (unscaled.Sign < 0 ? "-" : "") + (scale == 0 ? digits : digits.Insert(digits.Length - scale, "."));
    }

    private sealed class Typed<T>(DataField field, SchemaElement element) : ParquetValues
        where T : struct
    {
        /// <summary>The nanoseconds in the unit of a time of day, which the library returns as a number; 0 for other types.</summary>
        private readonly long timeUnit = element switch
        {
            { LogicalType.TIME.Unit.NANOS: not null } => 1,
            { LogicalType.TIME.Unit.MICROS: not null } or { ConvertedType: ConvertedType.TIME_MICROS } => 1_000,
            { LogicalType.TIME.Unit.MILLIS: not null } or { ConvertedType: ConvertedType.TIME_MILLIS } => 1_000_000,
            _ => 0,
        };

        private T[] values = [];
        private int next;

        public override async Task LoadAsync(ParquetRowGroupReader group, CancellationToken cancellation)
        {
            (count, entry, next) = (checked((int)group.GetMetadata(field)!.MetaData!.NumValues), 0, 0);
            values = Reuse(values);
            definitions = field.MaxDefinitionLevel > 0 ? Reuse(definitions) : [];
            repetitions = field.MaxRepetitionLevel > 0 ? Reuse(repetitions) : [];
            await group.ReadRawAsync(field, values.AsMemory(0, count), LevelsOf(definitions), LevelsOf(repetitions), cancellation);
        }

        protected override object ReadNext()
        {
            entry++;
            var value = values.AsSpan(0, count)[next++];
            return timeUnit > 0 && value is int or long
                ? new TimeOnly(Convert.ToInt64(value, CultureInfo.InvariantCulture) * timeUnit / TimeSpan.NanosecondsPerTick)
                : value;
        }

        private Memory<int>? LevelsOf(int[] levels) => levels is [] ? default(Memory<int>?) : levels.AsMemory(0, count);

        private TItem[] Reuse<TItem>(TItem[] buffer)
        {
            Array.Clear(buffer);
            return buffer.Length >= count ? buffer : new TItem[count];
        }
    }
}
