using System.Runtime.CompilerServices;
using Parquet;
using Parquet.Meta;

namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>
/// Reaches the footer entries of a file that Parquet.Net is writing, for which the library has no API. It orders the bounds of text by
/// UTF-16, does not shorten them, lets NaN into those of floats, and limits dates to <see cref="DateTime"/>.
/// </summary>
internal static class ParquetFooter
{
    /// <summary>The longest bound of text, as in parquet-java's column indexes.</summary>
    public const int MaxBoundBytes = 64;

    /// <summary>Returns the schema entry and the statistics of the column that was written last.</summary>
    public static (SchemaElement Element, Statistics Statistics) LastColumnOf(ParquetRowGroupWriter writer)
    {
        var chunks = RowGroupOf(writer).Columns;
        return (SchemaOf(writer)[chunks.Count - 1], chunks[^1].MetaData!.Statistics!);
    }

    /// <summary>Sets bounds that enclose UTF-8 text in the order of unsigned bytes.</summary>
    public static void SetTextBounds(Statistics statistics, ReadOnlySpan<ReadOnlyMemory<byte>> values)
    {
        if (values.IsEmpty)
        {
            return;
        }

        ReadOnlySpan<byte> min = values[0].Span, max = min;
        foreach (var value in values)
        {
            min = value.Span.SequenceCompareTo(min) < 0 ? value.Span : min;
            max = value.Span.SequenceCompareTo(max) > 0 ? value.Span : max;
        }

        if (UpperBound(max) is { } upper)
        {
            (statistics.MinValue, statistics.MaxValue) = (Prefix(min).ToArray(), upper);
            (statistics.IsMinValueExact, statistics.IsMaxValueExact) = (min.Length <= MaxBoundBytes, max.Length <= MaxBoundBytes);
        }
    }

    public static void ClearBounds(Statistics statistics) =>
        (statistics.Min, statistics.Max, statistics.MinValue, statistics.MaxValue) = (null, null, null, null);

    /// <summary>Shortens text at the start of a character, because readers reject bounds that are not UTF-8.</summary>
    private static ReadOnlySpan<byte> Prefix(ReadOnlySpan<byte> text) =>
        text.Length <= MaxBoundBytes ? text : text[..text[..(MaxBoundBytes + 1)].LastIndexOfAnyExceptInRange((byte)0x80, (byte)0xBF)];

    /// <summary>Shortens text, and replaces its last character with the next one. Returns null if no character has a successor.</summary>
    private static byte[]? UpperBound(ReadOnlySpan<byte> text)
    {
        if (text.Length <= MaxBoundBytes)
        {
            return text.ToArray();
        }

        for (text = Prefix(text); !text.IsEmpty;)
        {
            System.Text.Rune.DecodeLastFromUtf8(text, out var last, out var length);
            text = text[..^length];
            if (System.Text.Rune.TryCreate(last.Value + 1, out var next))
            {
                return [.. text, .. System.Text.Encoding.UTF8.GetBytes(next.ToString())];
            }
        }

        return null;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_owGroup")]
    private static extern ref RowGroup RowGroupOf(ParquetRowGroupWriter writer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_thschema")]
    private static extern ref SchemaElement[] SchemaOf(ParquetRowGroupWriter writer);
}
