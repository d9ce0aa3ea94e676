using System.Buffers.Text;

namespace ActorBroker.WebConsole.Messages.Filters;

internal enum FilterKind : byte
{
    /// <summary>The record has nothing there, or says null.</summary>
    Absent,
    Truth,
    Number,
    Text,
}

/// <summary>What a filter compares: a part of a record where it lies, or what the filter says itself.</summary>
internal readonly ref struct FilterValue
{
    private FilterValue(FilterKind kind, ReadOnlySpan<byte> text, decimal number)
    {
        Kind = kind;
        Text = text;
        Number = number;
    }

    public FilterKind Kind { get; }

    /// <summary>In UTF-8, also of a number that was read from a record; empty for numbers that were never text.</summary>
    public ReadOnlySpan<byte> Text { get; }

    /// <summary>1 and 0 for a truth.</summary>
    public decimal Number { get; }

    public static FilterValue Of(ReadOnlySpan<byte> text) => new(FilterKind.Text, text, 0);

    public static FilterValue Of(decimal number, ReadOnlySpan<byte> text = default) => new(FilterKind.Number, text, number);

    public static FilterValue Of(bool truth) => new(FilterKind.Truth, truth ? "true"u8 : "false"u8, truth ? 1 : 0);

    /// <summary>Whether both are the same. A text that is a number equals this number, since keys are often written so.</summary>
    public bool Equals(FilterValue other) => Kind == other.Kind
        ? Kind switch
        {
            FilterKind.Absent => true,
            FilterKind.Text => Text.SequenceEqual(other.Text),
            _ => Number == other.Number,
        }
        : TryNumbers(this, other, out var left, out var right) && left == right;

    /// <summary>Below 0 when this one comes first; null where the two have no order.</summary>
    public int? CompareTo(FilterValue other) => Kind == FilterKind.Text && other.Kind == FilterKind.Text ? Text.SequenceCompareTo(other.Text)
        : TryNumbers(this, other, out var left, out var right) ? left.CompareTo(right)
        : null;

    /// <summary>Whether this, alone, is a condition that holds.</summary>
    public bool IsTrue => Kind is not FilterKind.Absent && !(Kind == FilterKind.Truth && Number == 0);

    private static bool TryNumbers(FilterValue left, FilterValue right, out decimal leftNumber, out decimal rightNumber) =>
        left.TryNumber(out leftNumber) & right.TryNumber(out rightNumber);

    private bool TryNumber(out decimal number)
    {
        number = Number;
        return Kind == FilterKind.Number || (Kind == FilterKind.Text && Utf8Parser.TryParse(Text, out number, out var used) && used == Text.Length && used > 0);
    }
}
